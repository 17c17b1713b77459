using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Generates valid requests that are extremely large or frequent. Each load pattern runs until its client is canceled.
/// </summary>
/// <param name="revision">Returns a recent revision of the cluster.</param>
sealed class ExtremeLoad(GreedyClient client, Random random, Func<long> revision)
{
    const int MaxValueBytes = 1_500_000;
    const int LargeKeys = 32;
    const long Leases = 1_000_000;

    static readonly ByteString Prefix = Text("load/");
    static readonly ByteString PrefixEnd = Text("load0");
    static readonly byte[] Incompressible = RandomBytes();

    readonly int run = random.Next(1_000_000);

    public static IReadOnlyList<(string Name, Func<ExtremeLoad, Task> Run)> Patterns { get; } =
    [
        ("large overwrites", load => load.OverwriteAsync()),
        ("rejected writes", load => load.RejectedPutsAsync()),
        ("small puts", load => load.SmallPutsAsync()),
        ("tiny keys", load => load.TinyKeysAsync()),
        ("long keys", load => load.LongKeysAsync()),
        ("leases", load => load.LeasesAsync()),
        ("many watchers", load => load.WatchersAsync()),
        ("watch streams", load => load.WatchStreamsAsync()),
        ("ranges", load => load.RangesAsync()),
        ("unread ranges", load => load.UnreadRangesAsync()),
        ("unread snapshots", load => load.UnreadSnapshotsAsync()),
        ("wide transactions", load => load.WideTransactionsAsync()),
        ("copying transactions", load => load.CopyingTransactionsAsync()),
        ("compactions", load => load.CompactionsAsync()),
        ("cleanup", load => load.CleanupAsync()),
    ];

    Task OverwriteAsync()
    {
        var (value, previous) = (Bytes(OneOf(60_000, 200_000, 1_000_000, MaxValueBytes)), OneOf(false, true));
        return client.RepeatAsync(OneOf(1, 16, 200), n => client.CallAsync(
                "KV/Put",
                new PutRequest
                {
                    Key = Large(n),
                    Value = value,
                    PrevKv = previous,
                }
            ));
    }

    Task RejectedPutsAsync()
    {
        var put = new PutRequest
        {
            Key = Large(0),
            Value = Bytes(OneOf(60_000, MaxValueBytes)),
            Lease = -1,
        };
        return client.RepeatAsync(OneOf(16, 200), _ => client.CallAsync("KV/Put", put));
    }

    Task SmallPutsAsync()
    {
        var value = Bytes(OneOf(0, 1_000, 15_000));
        return client.RepeatAsync(OneOf(64, 3_000), n =>
            client.CallAsync("KV/Put", new PutRequest { Key = Text($"load/small/{n % 1_000}"), Value = value })
        );
    }

    Task TinyKeysAsync() => client.RepeatAsync(OneOf(8, 300), n => client.CallAsync("KV/Txn", TinyKeys(n, lease: 0)));

    Task LongKeysAsync()
    {
        var tail = Incompressible[..OneOf(900, 20_000, 1_000_000)];
        return client.RepeatAsync(OneOf(4, 64), n =>
            client.CallAsync("KV/Put", new PutRequest { Key = ByteString.CopyFrom([.. Key(n, 0).Span, .. tail]) })
        );
    }

    /// <summary>
    /// Creates either many leases or a few leases with many keys. The leases expire while later load patterns are
    /// running.
    /// </summary>
    Task LeasesAsync()
    {
        var (seconds, withKeys) = (OneOf(2, 20), OneOf(false, true));
        return client.RepeatAsync(OneOf(16, 500), async n =>
        {
            var id = run * Leases + 1 + (withKeys ? n % 4 : n);
            if (!withKeys || n < 100)
                await client.CallAsync("Lease/LeaseGrant", new LeaseGrantRequest { ID = id, TTL = seconds });
            if (withKeys)
                await client.CallAsync("KV/Txn", TinyKeys(n, id));
            if (n % 500 == 0)
                await client.CallAsync("Lease/LeaseLeases", new LeaseLeasesRequest());
        });
    }

    Task WatchersAsync()
    {
        var (reads, overlap) = (OneOf(false, true), OneOf(false, true));
        var watchers = Enumerable
            .Range(0, 50_000)
            .Select(n => overlap ? Watch(Prefix, Text($"load0{n}"), 0) : Watch(Key(n, 0), ByteString.Empty, 0));
        return client.RepeatAsync(4, _ => client.HoldAsync("Watch/Watch", watchers, reads));
    }

    Task WatchStreamsAsync()
    {
        var (reads, back) = (OneOf(false, false, true), OneOf(0, 0, 50));
        return client.RepeatAsync(OneOf(100, 2_000), n =>
        {
            var from = back == 0 ? 0 : Math.Max(1, revision() - n % back);
            var watch = n % 2 == 0 ? Watch(Prefix, PrefixEnd, from) : Watch(Large(n / 2), ByteString.Empty, from);
            return client.HoldAsync("Watch/Watch", [watch], reads);
        });
    }

    Task RangesAsync()
    {
        var ranges = Ranges();
        return client.RepeatAsync(OneOf(8, 300), n => client.CallAsync("KV/Range", ranges[n % ranges.Length]));
    }

    Task UnreadRangesAsync()
    {
        var range = OneOf(Ranges());
        return client.RepeatAsync(OneOf(50, 3_000), _ => client.HoldAsync("KV/Range", [range], reads: false));
    }

    Task UnreadSnapshotsAsync() =>
        client.RepeatAsync(20, _ => client.HoldAsync("Maintenance/Snapshot", [new SnapshotRequest()], reads: false));

    RangeRequest[] Ranges() =>
        [
            new() { Key = Prefix, RangeEnd = PrefixEnd },
            new()
            {
                Key = Prefix,
                RangeEnd = PrefixEnd,
                KeysOnly = true,
                SortTarget = RangeRequest.Types.SortTarget.Mod,
            },
            new()
            {
                Key = Text("load/small/"),
                RangeEnd = PrefixEnd,
                Limit = OneOf(8, 100),
            },
            new() { Key = Large(random.Next()) },
        ];

    /// <summary>Sends transactions that pack thousands of operations into a few kilobytes.</summary>
    Task WideTransactionsAsync()
    {
        var inner = new TxnRequest { Compare = { Enumerable.Repeat(new Compare { Key = Prefix }, 60) } };
        inner.Failure.AddRange(Enumerable.Repeat(new RequestOp { RequestRange = new() { Key = Prefix } }, 20));
        var txn = new TxnRequest { Success = { Enumerable.Repeat(new RequestOp { RequestTxn = inner }, 60) } };
        txn.Success.Add(new RequestOp { RequestPut = new() { Key = Key(0, 0) } });
        return client.RepeatAsync(OneOf(8, 500), _ => client.CallAsync("KV/Txn", txn));
    }

    /// <summary>Sends small requests that read or rewrite large values.</summary>
    Task CopyingTransactionsAsync() => client.RepeatAsync(OneOf(4, 200), n =>
        {
            var operations = Enumerable
                .Range(n, n % 3 == 0 ? LargeKeys : 1)
                .Select(Large)
                .Select(key =>
                    n % 2 == 0
                        ? new RequestOp
                        {
                            RequestPut = new() { Key = key, IgnoreValue = true },
                        }
                        : new RequestOp { RequestRange = new() { Key = key } }
                );
            return client.CallAsync("KV/Txn", new TxnRequest { Success = { operations } });
        });

    Task CompactionsAsync()
    {
        var first = Math.Max(1, revision() - 2_000);
        return client.RepeatAsync(OneOf(1, 64), n =>
            client.CallAsync("KV/Compact", new CompactionRequest { Revision = first + n })
        );
    }

    /// <summary>
    /// Deletes all keys and compacts. In case the single large delete is rejected, the keys are also deleted in sixteen
    /// smaller ranges.
    /// </summary>
    Task CleanupAsync() => client.RepeatAsync(1, async n =>
        {
            var all = new DeleteRangeRequest
            {
                Key = Prefix,
                RangeEnd = PrefixEnd,
                PrevKv = n % 2 == 0,
            };
            await client.CallAsync("KV/DeleteRange", all);
            for (var part = 0; part < 16; part++)
                await client.CallAsync(
                    "KV/DeleteRange",
                    new DeleteRangeRequest { Key = Text($"load/{part:x}/"), RangeEnd = Text($"load/{part:x}0") }
                );
            await client.CallAsync("KV/Compact", new CompactionRequest { Revision = revision() });
        });

    TxnRequest TinyKeys(int n, long lease) =>
        new()
        {
            Success =
            {
                Enumerable
                    .Range(0, 128)
                    .Select(i => new RequestOp
                    {
                        RequestPut = new() { Key = Key(n, i), Lease = lease },
                    }),
            },
        };

    static WatchRequest Watch(ByteString key, ByteString end, long from) =>
        new()
        {
            CreateRequest = new()
            {
                Key = key,
                RangeEnd = end,
                StartRevision = from,
                PrevKv = true,
            },
        };

    ByteString Key(int n, int i) => Text($"load/{n % 16:x}/{run:x}{n:x}/{i:x}");

    static ByteString Large(int n) => Text($"load/large/{n % LargeKeys}");

    T OneOf<T>(params T[] choices) => choices[random.Next(choices.Length)];

    static ByteString Bytes(int length) => UnsafeByteOperations.UnsafeWrap(Incompressible.AsMemory(0, length));

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    static byte[] RandomBytes()
    {
        var bytes = new byte[MaxValueBytes];
        new Random(1).NextBytes(bytes);
        return bytes;
    }
}
