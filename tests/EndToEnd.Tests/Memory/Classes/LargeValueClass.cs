using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Testing.State;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Values of 1 MB, which fill the log, the memtables and the caches.</summary>
sealed class LargeValueClass(MemberProcess member) : MemoryClass(member, "large values", quickSteps: 32)
{
    const string Prefix = "values/";
    const int Keys = 400;

    readonly ByteString value = StateLimit.RandomKey("", 0, 1_000_000);

    public override bool HasLimit => false;

    public override async Task PrepareAsync() =>
        Assert.True(await TryWriteAsync(Operations.Keys(Prefix, Keys).Select(Operations.Put)));

    public override Task ReleaseAsync() => DeleteAsync(Prefix);

    protected override async Task<bool> TryStepAsync()
    {
        var key = Operations.Keys(Prefix, Keys).ElementAt(Steps % Keys);
        if (
            !await TryWriteAsync([
                new RequestOp
                {
                    RequestPut = new() { Key = key, Value = value },
                },
            ])
        )
            return false;
        Assert.True(value == (await Kv.RangeAsync(new() { Key = key }, cancellationToken: Token)).Kvs[0].Value);
        return true;
    }
}
