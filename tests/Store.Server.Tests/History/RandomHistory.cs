using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Changes the keys of one seed at random, and records every state that they had.</summary>
/// <param name="shadow">The shadow that the member belongs to. Its etcd then receives the writes.</param>
sealed class RandomHistory(int seed, MemberProcess member, LoopbackShadow? shadow)
{
    readonly KV.KVClient kv = new((shadow?.Etcd[0] ?? member).Channel);
    readonly List<(long Revision, ImmutableDictionary<string, Version> Keys)> states = [];
    long lease;

    /// <summary>A value without the status, which only a controller writes, identifies an edit.</summary>
    public sealed record Version(string Value, bool IsLeased)
    {
        public string Edit => Value.StartsWith('{') ? $"{JsonNode.Parse(Value)!["data"]}" : Value;
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public Random Random { get; } = new(seed);

    /// <summary>The directory of the keys that are not Kubernetes objects.</summary>
    public string Plain => $"/s{seed}/plain/";

    public string[] Keys =>
        [
            Plain + "a",
            Plain + "b",
            Plain + "d/1",
            Plain + "d/2",
            Plain + "d/3",
            $"/s{seed}/configmaps/x/a",
            $"/s{seed}/configmaps/x/b",
        ];

    /// <summary>The changes up to this revision may be missing from the member's history.</summary>
    public long LostRevision { get; private set; }

    public ImmutableDictionary<string, Version> Current => states[^1].Keys;

    public bool IsObject(string key) => !key.StartsWith(Plain, StringComparison.Ordinal);

    public ImmutableDictionary<string, Version> At(long revision) =>
        states.FindLast(state => state.Revision <= revision).Keys;

    public long LastEditOf(string key) =>
        states
            .Zip(states.Skip(1))
            .Last(pair => pair.First.Keys.GetValueOrDefault(key)?.Edit != pair.Second.Keys.GetValueOrDefault(key)?.Edit)
            .Second.Revision;

    public async Task StartAsync()
    {
        var leases = new Lease.LeaseClient((shadow?.Etcd[0] ?? member).Channel);
        lease = (await leases.LeaseGrantAsync(new() { TTL = 3_600 }, cancellationToken: Token)).ID;
        await RecordAsync();
        foreach (var key in Keys)
            await PutAsync(key, $"{Random.Next()}");
    }

    public async Task ChangeAsync(int steps, bool isFollowed = true)
    {
        for (var step = 0; step < steps; step++)
        {
            var key = Keys[Random.Next(Keys.Length)];
            await (
                Random.Next(10) switch
                {
                    < 2 => DeleteAsync(new() { Key = Bytes(key) }),
                    2 => DeleteAsync(new() { Key = Bytes(Plain + "d/"), RangeEnd = EndOf(Plain + "d/") }),
                    3 when !IsObject(key) => PutAsync(key, $"{Random.Next()}", lease),
                    < 6 when Current.GetValueOrDefault(key) is { IsLeased: false } same => PutAsync(key, same.Edit),
                    _ => PutAsync(key, $"{Random.Next()}"),
                }
            );
        }
        if (isFollowed && shadow is not null)
            await shadow.UntilCurrentAsync();
    }

    /// <summary>Compacts at a new revision. A member retains the compacted history.</summary>
    public async Task CompactAsync()
    {
        await PutAsync(Plain + "a", $"{Random.Next()}");
        await ChangeAsync(steps: 0);
        await kv.CompactAsync(new() { Revision = states[^1].Revision }, cancellationToken: Token);
    }

    /// <summary>Erases a member's history, or lets etcd compact changes that its shadow has not received.</summary>
    public async Task LoseHistoryAsync()
    {
        shadow?.Partition();
        await ChangeAsync(steps: 4, isFollowed: false);
        await PutAsync(Plain + "a", $"{Random.Next()}");
        await PutAsync(Plain + "b", $"{Random.Next()}");
        LostRevision = states[^1].Revision;
        if (shadow is null)
            await UndoOffers.RunAsync(member, "erase-history", $"--before={LostRevision}", "--yes");
        else
        {
            await shadow.CompactAsync(LostRevision);
            shadow.Heal();
            await shadow.UntilCurrentAsync();
        }
    }

    /// <summary>Records the revisions that were written since the last call, and returns the current state.</summary>
    public async Task<ImmutableDictionary<string, Version>> RecordAsync()
    {
        var request = new RangeRequest { Key = Bytes($"/s{seed}/"), RangeEnd = EndOf($"/s{seed}/") };
        var latest = (await kv.RangeAsync(request, cancellationToken: Token)).Header.Revision;
        for (
            request.Revision = states is [.., var last] ? last.Revision + 1 : latest;
            request.Revision <= latest;
            request.Revision++
        )
        {
            var keys = (await kv.RangeAsync(request, cancellationToken: Token)).Kvs;
            states.Add(
                (
                    request.Revision,
                    keys.ToImmutableDictionary(
                        each => each.Key.ToStringUtf8(),
                        each => new Version(each.Value.ToStringUtf8(), each.Lease != 0)
                    )
                )
            );
        }
        return Current;
    }

    async Task PutAsync(string key, string edit, long leaseId = 0)
    {
        var value = IsObject(key) ? Json("v1", "ConfigMap", $"\"data\":\"{edit}\",\"status\":{Random.Next()}") : edit;
        await kv.PutAsync(
            new()
            {
                Key = Bytes(key),
                Value = Bytes(value),
                Lease = leaseId,
            },
            cancellationToken: Token
        );
        await RecordAsync();
    }

    async Task DeleteAsync(DeleteRangeRequest request)
    {
        await kv.DeleteRangeAsync(request, cancellationToken: Token);
        await RecordAsync();
    }
}
