using System.Text.Json;
using Google.Protobuf;
using Store.Backup.Commands;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests an agent that backs up to two locations.</summary>
public sealed class SecondLocationTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("second-location-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Delete(recursive: true);

    [Theory]
    [InlineData("--location=/backups --second-location=/backups/", "contain each other")]
    [InlineData("--location=s3://backups/a --second-location=s3://backups", "contain each other")]
    [InlineData("--location=gs://backups/a --second-location=gs://backups/a/b", "contain each other")]
    [InlineData("--location=s3://backups --second-s3-path-style", "requires --second-location")]
    public void Conflicting_flags_are_rejected(string flags, string expected)
    {
        var failure = Assert.Throws<ConfigurationException>(() => AgentCommand.Check(flags.Split(' ')));
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Tier2]
    public async Task A_missing_location_does_not_affect_the_other(bool isSecondMissing)
    {
        await using var member = await MemberProcess.StartSingleAsync();
        directory.CreateSubdirectory(isSecondMissing ? "first" : "second");
        await using var agent = StartAgent(member);
        var revision = await PutAsync(member);

        await agent.WaitAsync(
            "one location has the write, and the other reports its failure",
            status =>
                RevisionOf(isSecondMissing ? status : Second(status)) >= revision
                && (isSecondMissing ? Second(status) : status).TryGetProperty("lastFailure", out _),
            Cancellation
        );
        var (working, failing) = isSecondMissing
            ? ("store_backup_", "store_backup_second_")
            : ("store_backup_second_", "store_backup_");
        var metrics = await agent.GetAsync("/metrics", Cancellation);
        Assert.Matches($@"\n{working}recoverable_revision(\{{\}})? {revision}\b", metrics);
        Assert.Contains($"\n{failing}failures_total", metrics, StringComparison.Ordinal);
        Assert.DoesNotContain($"\n{failing}recoverable_revision", metrics, StringComparison.Ordinal);
    }

    [Fact]
    [Tier2]
    public async Task Requests_holds_and_releases_apply_to_both_locations()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        directory.CreateSubdirectory("first");
        directory.CreateSubdirectory("second");
        await using var agent = StartAgent(member);
        var before = await agent.WaitAsync(
            "both have a full backup",
            Both(status => RevisionOf(status) > 0),
            Cancellation
        );
        var revision = await PutAsync(member);

        var request = $"/full?after={before.GetProperty("lastFull").GetProperty("id").GetString()}&keep=monday";
        var held = await agent.WaitAsync(
            "both have the hold",
            Both(status => status.GetProperty("holds").GetArrayLength() == 1),
            Cancellation,
            beforePoll: () => agent.PostAsync(request, authorization: null, Cancellation)
        );
        Assert.All([held, Second(held)], status =>
        {
            Assert.Equal(
                revision,
                status.GetProperty("holds")[0].GetProperty("backup").GetProperty("revision").GetInt64()
            );
            Assert.Equal(2, status.GetProperty("fullBackups").GetInt32());
        });

        Assert.Equal(202, await agent.PostAsync("/release?keep=monday", authorization: null, Cancellation));
        await agent.WaitAsync(
            "neither has the hold",
            Both(status => status.GetProperty("holds").GetArrayLength() == 0),
            Cancellation
        );
    }

    AgentUnderTest StartAgent(MemberProcess member) =>
        new(member.ClientUrl, PathOf("first"), PathOf("scratch"), $"--second-location={PathOf("second")}");

    string PathOf(string name) => Path.Combine(directory.FullName, name);

    static JsonElement Second(JsonElement status) => status.GetProperty("second");

    static long RevisionOf(JsonElement status) => status.GetProperty("recoverableRevision").GetInt64();

    static Func<JsonElement, bool> Both(Func<JsonElement, bool> condition) =>
        status => condition(status) && condition(Second(status));

    static async Task<long> PutAsync(MemberProcess member)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
        return (await new KV.KVClient(member.Channel).PutAsync(request, cancellationToken: Cancellation))
            .Header
            .Revision;
    }
}
