title: The source and the destination share the greatest epoch
cluster:
  B: {epoch: 2, slots: [anchor], id: "1111111111111111111111111111111111111111"}
  A: {epoch: 2, slots: [7, anchor], id: "2222222222222222222222222222222222222222"}
  C: {slots: [anchor]}
operator: {migrate: 7, from: A, to: B}
check: {always: [one-owner]}
