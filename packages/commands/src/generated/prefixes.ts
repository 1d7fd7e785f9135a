/* Written by tools/generate/record-commands.mts from the descriptions of real monitors. */

/** Prefixes of the commands that have no built-in signature. A question mark stands before those that need only read caps. */
export const otherPrefixes = `
?alerts send
auth clear-pending
auth commit-pending
auth dump-keys
auth get-or-create-pending
auth rotate
auth wipe-rotating-service-keys
?balancer dump
?balancer eval
?balancer eval-verbose
balancer execute
?balancer ls
balancer mode
balancer off
balancer on
balancer optimize
balancer pool add
?balancer pool ls
balancer pool rm
balancer reset
balancer rm
?balancer show
?balancer status
?balancer status detail
?config show
?config show-with-defaults
crash archive
crash archive-all
?crash info
?crash json_report
?crash ls
?crash ls-new
crash post
crash prune
crash rm
?crash stat
device check-health
?device get-health-metrics
?device info
device light
?device ls
?device ls-by-daemon
?device ls-by-host
?device ls-lights
device monitoring off
device monitoring on
?device predict-life-expectancy
?device query-daemon-health-metrics
device rm-life-expectancy
?device scrape-daemon-health-metrics
?device scrape-health-metrics
device set-life-expectancy
?dump_historic_ops_by_duration
?dump_ops_in_flight
?fs clone cancel
?fs clone status
?fs lsflags
?fs perf stats
fs quiesce
fs rename
fs snap-schedule activate
fs snap-schedule add
fs snap-schedule deactivate
?fs snap-schedule list
fs snap-schedule remove
fs snap-schedule retention add
fs snap-schedule retention remove
?fs snap-schedule status
fs snapshot mirror add
?fs snapshot mirror daemon status
?fs snapshot mirror dirmap
fs snapshot mirror disable
fs snapshot mirror enable
?fs snapshot mirror ls
fs snapshot mirror peer_add
fs snapshot mirror peer_bootstrap create
fs snapshot mirror peer_bootstrap import
?fs snapshot mirror peer_list
fs snapshot mirror peer_remove
fs snapshot mirror remove
?fs snapshot mirror show distribution
?fs status
fs subvolume authorize
?fs subvolume authorized_list
fs subvolume charmap get
fs subvolume charmap rm
fs subvolume charmap set
fs subvolume create
fs subvolume deauthorize
?fs subvolume earmark get
fs subvolume earmark rm
fs subvolume earmark set
fs subvolume evict
?fs subvolume exist
fs subvolume getpath
?fs subvolume info
?fs subvolume ls
?fs subvolume metadata get
?fs subvolume metadata ls
fs subvolume metadata rm
fs subvolume metadata set
fs subvolume pin
fs subvolume resize
fs subvolume rm
fs subvolume snapshot clone
fs subvolume snapshot create
?fs subvolume snapshot getpath
?fs subvolume snapshot info
?fs subvolume snapshot ls
?fs subvolume snapshot metadata get
?fs subvolume snapshot metadata ls
fs subvolume snapshot metadata rm
fs subvolume snapshot metadata set
fs subvolume snapshot protect
fs subvolume snapshot rm
fs subvolume snapshot unprotect
fs subvolumegroup charmap get
fs subvolumegroup charmap rm
fs subvolumegroup charmap set
fs subvolumegroup create
?fs subvolumegroup exist
?fs subvolumegroup getpath
?fs subvolumegroup info
?fs subvolumegroup ls
fs subvolumegroup pin
fs subvolumegroup resize
fs subvolumegroup rm
fs subvolumegroup snapshot create
?fs subvolumegroup snapshot ls
fs subvolumegroup snapshot rm
fs swap
fs volume create
?fs volume info
?fs volume ls
fs volume rename
fs volume rm
healthcheck history clear
?healthcheck history ls
influx config-set
?influx config-show
influx send
?insights
insights prune-health
?iostat
?mds last-seen
mgr module force disable
mgr self-test background start
mgr self-test background stop
mgr self-test cluster-log
mgr self-test config get
mgr self-test config get_localized
mgr self-test eval
mgr self-test health clear
mgr self-test health set
mgr self-test insights_set_now_offset
mgr self-test logging
mgr self-test module
?mgr self-test python-version
mgr self-test remote
mgr self-test run
mgr set
mon disable_stretch_mode
mon set
?nfs cluster config get
nfs cluster config reset
nfs cluster config set
nfs cluster create
nfs cluster delete
?nfs cluster info
?nfs cluster ls
nfs cluster rm
nfs export apply
nfs export create cephfs
nfs export create rgw
nfs export delete
?nfs export get
?nfs export info
?nfs export ls
nfs export rm
nvme-gw create
nvme-gw delete
nvme-gw disable
nvme-gw disaster-clear
nvme-gw disaster-set
nvme-gw enable
?nvme-gw listeners
nvme-gw set
nvme-gw set-location
?nvme-gw show
orch
orch alertmanager get-credentials
orch alertmanager set-credentials
orch apply
orch apply iscsi
orch apply jaeger
orch apply mds
orch apply mgmt-gateway
orch apply nfs
orch apply nvmeof
orch apply oauth2-proxy
orch apply osd
orch apply rgw
orch apply smb
orch apply snmp-gateway
orch cancel
?orch certmgr cert check
?orch certmgr cert get
?orch certmgr cert ls
orch certmgr cert rm
orch certmgr cert set
orch certmgr cert-key set
?orch certmgr entity ls
orch certmgr generate-certificates
?orch certmgr key get
?orch certmgr key ls
orch certmgr key rm
orch certmgr key set
?orch certmgr reload
orch daemon
orch daemon add
orch daemon add iscsi
orch daemon add mds
orch daemon add nfs
orch daemon add nvmeof
orch daemon add osd
orch daemon add rgw
orch daemon redeploy
orch daemon rm
?orch device ls
?orch device replace
orch device zap
orch get-security-config
orch hardware light
orch hardware powercycle
orch hardware shutdown
orch hardware status
orch host add
orch host drain
orch host drain stop
orch host label add
orch host label rm
?orch host ls
orch host maintenance enter
orch host maintenance exit
orch host ok-to-stop
orch host rescan
orch host rm
orch host set-addr
?orch ls
orch osd rm
orch osd rm status
orch osd rm stop
orch osd set-spec-affinity
orch pause
orch prometheus get-credentials
orch prometheus remove-target
orch prometheus set-credentials
orch prometheus set-custom-alerts
orch prometheus set-target
?orch ps
orch resume
orch rm
orch set backend
orch set-managed
orch set-unmanaged
?orch status
orch tuned-profile add-setting
orch tuned-profile add-settings
orch tuned-profile apply
?orch tuned-profile ls
orch tuned-profile rm
orch tuned-profile rm-setting
orch tuned-profile rm-settings
orch unpause
orch update service
orch upgrade check
?orch upgrade ls
orch upgrade pause
orch upgrade resume
orch upgrade start
orch upgrade status
orch upgrade stop
?osd blocked-by
osd deep-scrub
osd destroy
?osd df
?osd ok-to-stop
?osd ok-to-upgrade
?osd perf
osd perf counters get
osd perf query add
osd perf query remove
osd pg-upmap-primary
?osd pool autoscale-status
?osd pool availability-status
osd pool cancel-force-backfill
osd pool cancel-force-recovery
?osd pool clear-availability-status
osd pool deep-scrub
osd pool force-backfill
osd pool force-recovery
osd pool force-remove-snap
osd pool get noautoscale
?osd pool get threshold
osd pool repair
osd pool scrub
osd pool set noautoscale
osd pool set threshold
?osd pool stats
osd pool stretch set
?osd pool stretch show
osd pool stretch unset
osd pool unset noautoscale
osd purge
osd repair
osd reweight-by-pg
osd reweight-by-utilization
osd rm-pg-upmap-primary
osd rm-pg-upmap-primary-all
osd rm-primary-temp
?osd safe-to-destroy
osd scrub
osd set-allow-crimson
?osd status
?osd test-reweight-by-pg
?osd test-reweight-by-utilization
pg cancel-force-backfill
pg cancel-force-recovery
?pg debug
pg deep-scrub
?pg dump
?pg dump_json
?pg dump_pools_json
?pg dump_stuck
pg force-backfill
pg force-recovery
?pg getmap
?pg ls
?pg ls-by-osd
?pg ls-by-pool
?pg ls-by-primary
pg repair
pg scrub
?pg stat
?progress
progress clear
?progress json
progress off
progress on
?prometheus file_sd_config
rbd mirror snapshot schedule add
?rbd mirror snapshot schedule list
rbd mirror snapshot schedule remove
?rbd mirror snapshot schedule status
?rbd perf image counters
?rbd perf image stats
rbd task add flatten
rbd task add migration abort
rbd task add migration commit
rbd task add migration execute
rbd task add remove
rbd task add trash remove
rbd task cancel
?rbd task list
rbd trash purge schedule add
?rbd trash purge schedule list
rbd trash purge schedule remove
?rbd trash purge schedule status
restful create-key
restful create-self-signed-cert
restful delete-key
?restful list-keys
restful restart
?service dump
?service status
smb apply
smb cluster create
?smb cluster ls
smb cluster rm
smb share create
?smb share ls
smb share rm
?smb show
telegraf config-set
?telegraf config-show
telegraf send
?telemetry channel ls
?telemetry collection ls
?telemetry diff
?telemetry disable channel
?telemetry disable channel all
?telemetry enable channel
?telemetry enable channel all
telemetry off
telemetry on
?telemetry preview
?telemetry preview-all
?telemetry preview-device
telemetry send
?telemetry show
?telemetry show-all
?telemetry show-device
?telemetry status
test_orchestrator load_data
zabbix config-set
?zabbix config-show
?zabbix discovery
zabbix send
`
