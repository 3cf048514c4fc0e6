title: Every form of the keys for server binaries
cluster:
  A: {slots: [7, anchor], binary: old, options: {appendfsync: everysec}}
  B: {slots: [anchor]}
servers:
  options: {hz: 100, save: ""}
faults:
  - {crash: A, restart-binary: old}
  - {delay: [[A], B], max-delay-ms: 200, symmetric: false}
  - {delay: any}
  - {reset: [[A], B]}
  - {reset: any}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
