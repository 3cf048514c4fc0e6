title: The source gives up the slot, and the destination never takes it
cluster: {masters: 3}
script:
  - {to: A, send: CLUSTER DELSLOTS 7}
