- spec: { server: { autoCompaction: {} } }
- spec: { server: { autoCompaction: { disabled: true } } }
- spec: { server: { autoCompaction: { disabled: false, retainSeconds: 600 } } }
- spec: { server: { autoCompaction: { disabled: true, retainSeconds: 600 } } }
  rejected: "only one of 'disabled', 'retainSeconds' and 'retainRevisions'"
- spec: { server: { autoCompaction: { retainRevisions: 1000, retainSeconds: 600 } } }
  rejected: "only one of 'disabled', 'retainSeconds' and 'retainRevisions'"
