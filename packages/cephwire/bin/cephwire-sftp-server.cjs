#!/usr/bin/env node
'use strict'
/** Runs `cephwire cephfs sftp-server`, for SFTP clients that take the path of a program but no arguments. */
process.argv.splice(2, 0, 'cephfs', 'sftp-server')
require('./cephwire.cjs')
