using Google.Protobuf;
using Store.State.EtcdFormat;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes snapshot restore with the rows of a well-formed bbolt file. Each record consists of a bucket number, a key
/// length, a key and a value. A member must be able to run on any state that the restore accepts.
/// </summary>
sealed class SnapshotRows : Parser
{
    static readonly string[] Buckets = ["alarm", "auth", "authRoles", "authUsers", "key", "lease", "meta", "tenants"];
    static readonly Comparer<byte[]> KeyOrder = Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    public override long MaxAllocatedBytes(int inputBytes) => (16 << 20) + 4096L * inputBytes;

    public override IEnumerable<byte[]> Seeds()
    {
        using var view = SampleState.Create(new MemoryEngine()).View.Pin();
        List<byte[]> rows =
        [
            .. from bucket in EtcdBackend.Buckets(view)
            where Buckets.Contains(bucket.Name)
            from pair in bucket.Pairs
            select (byte[])
                [(byte)Buckets.IndexOf(bucket.Name), (byte)pair.Key.Length, .. pair.Key.Span, .. pair.Value.Span],
        ];
        return [Records.Join(rows), .. rows];
    }

    public override void Run(byte[] input)
    {
        var buckets = Buckets.ToDictionary(name => name, _ => new SortedDictionary<byte[], byte[]>(KeyOrder));
        foreach (var record in Records.Split(input))
            if (record is [var bucket, var keyBytes, .. var rest] && keyBytes <= rest.Length)
                buckets[Buckets[bucket % Buckets.Length]][rest[..keyBytes]] = rest[keyBytes..];
        IEnumerable<BackendPair> Read(string name) => buckets[name].Select(row => new BackendPair(row.Key, row.Value));

        foreach (var options in new[] { RestoreOptions.Default, new(0, MarkCompacted: false) })
            if (Restore(Read, options) is { } engine)
                SampleState.Exercise(SampleState.Open(engine));
        // The backup agent uses this kind of partial restore to serve a history request.
        _ = Restore(
            BackendRange.Filter(Read, ByteString.CopyFromUtf8("a"), ByteString.Empty),
            new(0, MarkCompacted: false) { IsPartial = true }
        );
    }

    static MemoryEngine? Restore(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options)
    {
        try
        {
            var engine = new MemoryEngine(forgets: false);
            _ = StateRestore.Run(read, options, engine);
            return engine;
        }
        catch (BackendFormatException)
        {
            return null;
        }
    }
}
