// Before an ES module imports CommonJS, Node scans that source for the names of its exports. For buffer-layout the scan takes a
// fifth of the time to import mon-client. require() does no scan. `module.exports = require(…)` would, since Node follows it.
exports.bufferLayout = require('buffer-layout')
