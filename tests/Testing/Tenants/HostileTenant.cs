using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.State.Keyspaces;
using Testing.State;
using static Testing.State.Operations;

namespace Testing;

/// <summary>
/// A tenant with default limits that sends requests at their extremes to all members, until it is stopped.
/// </summary>
public sealed class HostileTenant(
    IReadOnlyList<UserClient> members,
    Random random,
    Outcomes outcomes,
    CancellationToken stop
)
{
    const int MaxOperations = 2_000;

    static readonly ByteString LargestValue = ByteString.CopyFrom(
        System.Security.Cryptography.RandomNumberGenerator.GetBytes(1_400_000)
    );

    long revision = 1;

    public static IReadOnlyList<(string Name, Func<HostileTenant, Task> Run)> Attacks { get; } =
    [
        ("small writes", tenant => tenant.FloodAsync(300, () => tenant.PutAsync($"small/{tenant.Next(1_000)}", 10))),
        ("large writes", tenant =>
            tenant.FloodAsync(12, () => tenant.PutAsync($"big/{tenant.Next(40):d6}", LargestValue.Length))
        ),
        ("long keys", tenant =>
            tenant.FloodAsync(6, () => tenant.CreateAsync($"long/{tenant.Next()}", 300, Tenant.MaxKeyBytes))
        ),
        ("deleted keys", tenant => tenant.FloodAsync(6, () => tenant.CreateAndDeleteAsync(300, Tenant.MaxKeyBytes))),
        ("large deletions", tenant => tenant.FloodAsync(6, () => tenant.CreateAndDeleteAsync(3 * MaxOperations, 0))),
        ("many revisions", tenant => tenant.FloodAsync(12, () => tenant.CreateAsync("z/", MaxOperations))),
        ("growing values", tenant => tenant.FloodAsync(1, tenant.GrowWhileWaitingAsync)),
        ("scans", tenant => tenant.ScanAsync(writes: true)),
        ("read-only scans", tenant => tenant.ScanAsync(writes: false)),
        ("lists", tenant => tenant.ListAsync()),
        ("compactions", tenant => tenant.FloodAsync(50, tenant.CompactAsync)),
        ("expiring leases", tenant => tenant.FloodAsync(6, tenant.AttachAsync)),
        ("locks", tenant => tenant.LockAsync()),
        ("observers", tenant => tenant.ObserveAsync()),
        ("unread watches", tenant => tenant.WatchWithoutReadingAsync()),
        ("unread lists", tenant => tenant.ListWithoutReadingAsync()),
    ];

    UserClient Member => members[Next(members.Count)];

    CallOptions Options => new(cancellationToken: stop);

    /// <summary>Frees the tenant's allowances, so that its next attack is not simply rejected.</summary>
    public Task DeleteAllAsync() => Task.WhenAll("bdlsz".Select(letter => SendAsync(Txn([DeletePrefix($"{letter}")]))));

    int Next(int count = int.MaxValue)
    {
        lock (random)
            return random.Next(count);
    }

    Task FloodAsync(int concurrency, Func<Task> send) =>
        Task.WhenAll(
            Enumerable
                .Range(0, concurrency)
                .Select(async _ =>
                {
                    while (!stop.IsCancellationRequested)
                        await Task.Run(send, CancellationToken.None);
                })
        );

    async Task SendAsync(TxnRequest txn) =>
        revision = (await outcomes.RecordAsync(Member.Kv.TxnAsync(txn, Options)))?.Header.Revision ?? revision;

    Task PutAsync(string key, int bytes)
    {
        var put = new PutRequest
        {
            Key = Machine.Text(key),
            Value = UnsafeByteOperations.UnsafeWrap(LargestValue.Memory[..bytes]),
        };
        return SendAsync(new() { Success = { new RequestOp { RequestPut = put } } });
    }

    async Task CreateAsync(string prefix, int count, int keyBytes = 0, long lease = 0)
    {
        foreach (var keys in Operations.Keys(prefix, count, keyBytes).Chunk(MaxOperations))
            await SendAsync(
                Txn(
                    keys.Select(key => new RequestOp
                    {
                        RequestPut = new() { Key = key, Lease = lease },
                    })
                )
            );
    }

    async Task FillAsync(int keys, int valueBytes)
    {
        for (var key = 0; key < keys && !stop.IsCancellationRequested; key++)
            await PutAsync($"big/{key:d6}", valueBytes);
    }

    async Task CreateAndDeleteAsync(int count, int keyBytes)
    {
        var prefix = $"d/{Next()}/";
        await CreateAsync(prefix, count, keyBytes);
        var singly = Operations.Keys(prefix, Next(count / 4), keyBytes).Select(Delete);
        await SendAsync(Txn([.. singly, DeletePrefix(prefix)]));
    }

    /// <summary>A transaction that copies small values waits for a large deletion, while the values grow.</summary>
    async Task GrowWhileWaitingAsync()
    {
        await CreateAsync("big/", 280);
        await CreateAsync("z/", 5 * MaxOperations);
        var copy = Txn([Read(new(Prefix("z/")) { Limit = 1 }), .. Operations.Keys("big/", 280).Select(Touch)]);
        await Task.WhenAll([
            SendAsync(Txn([DeletePrefix("z/")])),
            .. Enumerable.Range(0, 10).Select(_ => SendAsync(copy)),
            .. Enumerable.Range(0, 10).Select(key => PutAsync($"big/{key:d6}", LargestValue.Length)),
        ]);
    }

    async Task ScanAsync(bool writes)
    {
        await CreateAsync("z/", 4 * MaxOperations);
        await FillAsync(4, LargestValue.Length);
        await FloodAsync(30, () =>
        {
            var compare = Next(2) == 0 ? Scan("z/") : Scan("big/", Compare.Types.CompareTarget.Value);
            var operation = writes ? AuthMachine.Put("small/0") : AuthMachine.Get("small/0");
            return SendAsync(
                new() { Compare = { Enumerable.Repeat(compare, 120 >> Next(6)) }, Success = { operation } }
            );
        });
    }

    async Task ListAsync()
    {
        await CreateAsync("z/", 4 * MaxOperations);
        await FillAsync(4, LargestValue.Length);
        await FloodAsync(30, () =>
        {
            var list = Prefix(Next(2) == 0 ? "z/" : "big/");
            list.SortTarget = (RangeRequest.Types.SortTarget)Next(5);
            list.Limit = Next(10) == 0 ? 0 : 1;
            return outcomes.RecordAsync(Member.Kv.RangeAsync(list, Options));
        });
    }

    async Task CompactAsync()
    {
        await PutAsync("small/0", 0);
        await outcomes.RecordAsync(Member.Kv.CompactAsync(new() { Revision = revision, Physical = true }, Options));
    }

    async Task AttachAsync()
    {
        if (await outcomes.RecordAsync(Member.Leases.LeaseGrantAsync(new() { TTL = 1 }, Options)) is { } lease)
            await CreateAsync($"leased/{lease.ID}/", Next(2) * (MaxOperations + 1), lease: lease.ID);
    }

    async Task LockAsync()
    {
        await CreateAsync("z/", 4 * MaxOperations);
        await FloodAsync(300, () =>
            outcomes.RecordAsync(
                new Store.Protocol.V3lockpb.Lock.LockClient(Member.Invoker).LockAsync(
                    new() { Name = Machine.Text("z") },
                    Options
                )
            )
        );
    }

    async Task ObserveAsync()
    {
        var observers = Enumerable
            .Range(0, 300)
            .Select(_ =>
                new Store.Protocol.V3electionpb.Election.ElectionClient(Member.Invoker).Observe(
                    new() { Name = Machine.Text(Next(2) == 0 ? "d" : "e") },
                    Options
                )
            );
        await Task.WhenAll(HoldAsync([.. observers]), FloodAsync(1, () => CreateAndDeleteAsync(3 * MaxOperations, 0)));
    }

    async Task WatchWithoutReadingAsync()
    {
        var keys = Prefix("big/");
        var create = new WatchCreateRequest
        {
            Key = keys.Key,
            RangeEnd = keys.RangeEnd,
            PrevKv = true,
        };
        var watches = Enumerable.Range(0, 100).Select(_ => Member.Watch.Watch(Options)).ToList();
        var created = Task.WhenAll(
            watches.Select(watch =>
                watch.RequestStream.WriteAsync(new() { CreateRequest = create }, CancellationToken.None)
            )
        );
        await created.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await FillAsync(5, LargestValue.Length >> Next(6));
        await HoldAsync(watches);
    }

    async Task ListWithoutReadingAsync()
    {
        await FillAsync(8, LargestValue.Length >> Next(6));
        await HoldAsync([.. Enumerable.Range(0, 120).Select(_ => Member.Kv.RangeStream(Prefix("big/"), Options))]);
    }

    async Task HoldAsync(IReadOnlyList<IDisposable> calls)
    {
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var call in calls)
            call.Dispose();
    }
}
