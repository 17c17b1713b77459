using Google.Protobuf;
using Store.Backup.Members;
using Store.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class StalledBackupTests
{
    /// <summary>An agent stops reading when its uploads stall.</summary>
    [Fact]
    public async Task A_member_gives_up_a_snapshot_that_its_agent_does_not_read()
    {
        var token = TestContext.Current.CancellationToken;
        await using var member = await MemberProcess.StartSingleAsync("--client-io-timeout=1s");
        var value = ByteString.CopyFrom(new byte[1 << 20]);
        for (var i = 0; i < 24; i++)
            await new KV.KVClient(member.Channel).PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"key-{i}"), Value = value },
                cancellationToken: token
            );
        using var client = new LocalMember(new MemberOptions(new Uri(member.ClientUrl)));
        using var copy = await client.CopyAsync(new() { Full = true, PrefersPairs = true }, token);

        await Wait.UntilAsync(
            async () => await member.MetricAsync("storecluster_responses_aborted_total") > 0,
            TimeSpan.FromMinutes(1),
            "the member has aborted the snapshot"
        );
        var failure = await Assert.ThrowsAsync<BackupException>(async () => await copy!.Content.CountAsync(token));
        Assert.Equal(BackupFailure.Member, failure.Failure);
    }
}
