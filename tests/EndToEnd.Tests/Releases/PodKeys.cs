using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Testing.State;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Fills a cluster with keys that have long common prefixes, which versions charge most differently, and remembers how
/// many were acknowledged.
/// </summary>
sealed class PodKeys
{
    const string Prefix = "/registry/pods/";
    const int Batch = 1_000;

    public int Count { get; private set; }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Adds keys until the state limit rejects them.</summary>
    public async Task FillAsync(MemberProcess member)
    {
        while (await TryAddAsync(member)) { }
    }

    public async Task<bool> TryAddAsync(MemberProcess member)
    {
        var puts = Operations.Txn(Enumerable.Range(Count, Batch).Select(KeyOf).Select(Operations.Put));
        var call = new KV.KVClient(member.Channel).TxnAsync(puts, cancellationToken: Token);
        if (!await StateLimit.AdmitsAsync(call.ResponseAsync))
            return false;
        Count += Batch;
        return true;
    }

    /// <summary>Requires that the member has exactly these keys, and accepts an update.</summary>
    public async Task AssertServedAsync(MemberProcess member)
    {
        var kv = new KV.KVClient(member.Channel);
        var all = Operations.Prefix(Prefix);
        all.KeysOnly = true;
        var found = await kv.RangeAsync(all, cancellationToken: Token);
        Assert.NotEmpty(found.Kvs);
        Assert.Equal(Enumerable.Range(0, Count).Select(KeyOf), found.Kvs.Select(pair => pair.Key));
        await kv.PutAsync(new() { Key = KeyOf(0) }, cancellationToken: Token);
        Assert.Equal(0, member.OomKills);
    }

    static ByteString KeyOf(int number) =>
        ByteString.CopyFromUtf8($"{Prefix}namespace-{number / Batch:d5}/workload-5d8f7c9b64-{number % Batch:d5}");
}
