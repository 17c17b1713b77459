using Google.Protobuf;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol.Mvccpb;
using Store.State.EtcdFormat;
using Xunit;

namespace Store.Server.Tests;

public sealed class MemberCapacityTests
{
    /// <summary>The cases exceed the quota, the state limit, and the memory that a restore may use.</summary>
    [Theory]
    [InlineData(3, "--quota-backend-bytes=100000")]
    [InlineData(310, "--quota-backend-bytes=0")]
    [InlineData(600, "--quota-backend-bytes=0")]
    public void A_restore_rejects_what_a_dry_run_rejects(int keys, string quota)
    {
        var member = CommandLine.Read(["--memory-budget=256MiB", quota]);
        var options = MemberCapacity.Limit(RestoreOptions.Default, member, knowsQuota: true);
        IEnumerable<BackendPair> Read(string bucket) => bucket == "key" ? Enumerable.Range(2, keys).Select(Put) : [];

        var measured = Assert.Throws<BootException>(() =>
            MemberCapacity.RequireRoom(member, knowsQuota: true, Read, RestoreOptions.Default)
        );
        var restored = Assert.Throws<BootException>(() => StateRestore.Run(Read, options, new MemoryEngine()));

        Assert.Equal(measured.Message, restored.Message);
    }

    static BackendPair Put(int revision) =>
        new(
            Convert.FromHexString($"{revision:x16}5f{0:x16}"),
            new KeyValue
            {
                Key = ByteString.CopyFromUtf8($"{revision}".PadRight(100_000)),
                ModRevision = revision,
            }.ToByteArray()
        );
}
