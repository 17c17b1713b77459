namespace Testing.Load;

/// <summary>
/// Writes keys with the transaction that Kubernetes uses: <c>If(ModRevision(key) == last known revision) Then(Put)
/// Else(Range key)</c>. Each slot has its own keys, so no swap should fail. If a swap does fail, it is counted as a
/// failure and the known revision is updated from the response.
/// </summary>
public sealed class CompareAndSwapWorkload : IWorkload
{
    const int KeysPerSlot = 16;

    readonly Dictionary<int, SlotKeys> slots = [];
    readonly byte[] value = Keys.Value(new Random(4));

    public string Path => "/etcdserverpb.KV/Txn";

    public int Write(int slot, Span<byte> to)
    {
        if (!slots.TryGetValue(slot, out var keys))
            slots[slot] = keys = new SlotKeys(slot);
        keys.Current = (keys.Current + 1) % KeysPerSlot;
        var key = keys.Keys[keys.Current];
        Span<byte> inner = stackalloc byte[Testing.Load.Keys.KeyBytes + Testing.Load.Keys.ValueBytes + 32];
        Span<byte> operation = stackalloc byte[inner.Length + 8];
        var message = new ProtobufWriter(to);

        var compare = new ProtobufWriter(inner);
        compare.Number(2, 2); // Compare.target is MOD. Compare.result defaults to EQUAL.
        compare.Bytes(3, key);
        compare.Number(6, keys.ModRevision[keys.Current]);
        message.Bytes(1, inner[..compare.Length]);

        var put = new ProtobufWriter(inner);
        put.Bytes(1, key);
        put.Bytes(2, value);
        var then = new ProtobufWriter(operation);
        then.Bytes(2, inner[..put.Length]);
        message.Bytes(2, operation[..then.Length]);

        var range = new ProtobufWriter(inner);
        range.Bytes(1, key);
        var orElse = new ProtobufWriter(operation);
        orElse.Bytes(1, inner[..range.Length]);
        message.Bytes(3, operation[..orElse.Length]);
        return message.Length;
    }

    public bool Accept(int slot, ReadOnlySpan<byte> head, int length)
    {
        var keys = slots[slot];
        var succeeded = false;
        long revision = 0;
        long found = 0;
        var response = new ProtobufReader(head);
        while (response.Next())
        {
            switch (response.Field)
            {
                case 1:
                    revision = ProtobufReader.NumberOf(response.Content, 3);
                    break;
                case 2:
                    succeeded = response.Number != 0;
                    break;
                case 3:
                    // ResponseOp { response_range { kvs { mod_revision } } }
                    found = ProtobufReader.NumberOf(
                        ProtobufReader.ContentOf(ProtobufReader.ContentOf(response.Content, 1), 2),
                        3
                    );
                    break;
            }
        }
        keys.ModRevision[keys.Current] = succeeded ? revision : found;
        return succeeded;
    }

    sealed class SlotKeys(int slot)
    {
        public readonly byte[][] Keys =
        [
            .. Enumerable.Range(0, KeysPerSlot).Select(n => Testing.Load.Keys.Create("cas", (slot * KeysPerSlot) + n)),
        ];
        public readonly long[] ModRevision = new long[KeysPerSlot];
        public int Current;
    }
}
