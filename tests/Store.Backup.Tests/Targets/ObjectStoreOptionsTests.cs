using System.CommandLine;
using Store.Backup.Commands;
using Store.Backup.Targets;
using Store.Cli.Options;
using Store.Protocol;
using Xunit;

namespace Store.Backup.Tests;

public sealed class ObjectStoreOptionsTests
{
    [Fact]
    public void Each_location_has_its_own_flags()
    {
        var parsed = new Command("agent")
            .WithOptions([.. ObjectStoreOptions.All, .. ObjectStoreOptions.Second.All])
            .Parse("--s3-region one --second-s3-region two --second-s3-path-style");
        var first = Assert.IsType<LocationOptions.S3>(ObjectStoreOptions.Read(parsed, "first", "s3://a"));
        var second = Assert.IsType<LocationOptions.S3>(ObjectStoreOptions.Second.Read(parsed, "second", "s3://b"));
        Assert.Equal(("one", false, TimeSpan.Zero), (first.Region, first.PathStyle, first.Patience));
        Assert.Equal(("two", true, TimeSpan.Zero), (second.Region, second.PathStyle, second.Patience));
        var failure = Assert.Throws<ConfigurationException>(() =>
            ObjectStoreOptions.Second.Read(parsed, "second", "/backups")
        );
        Assert.StartsWith("--second-s3-region requires", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_command_that_reads_is_patient_and_can_select_a_time()
    {
        var location = Assert.IsType<LocationOptions.S3>(Read("s3://a", "2026-01-02T03:00:00+01:00"));
        Assert.Equal(new DateTimeOffset(2026, 1, 2, 2, 0, 0, TimeSpan.Zero), location.AsOf);
        Assert.Equal(TimeSpan.FromMinutes(5), location.Patience);
    }

    [Theory]
    [InlineData("/backups", "2026-01-02T03:00:00Z", "requires a bucket with versioning")]
    [InlineData("s3://a", "2026-01-02T03:00:00", "must be a time with a time zone")]
    [InlineData("s3://a", "2999-01-02T03:00:00Z", "is in the future")]
    public void A_time_that_cannot_be_honored_is_rejected(string location, string time, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<ConfigurationException>(() => Read(location, time)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void The_agent_rejects_a_past_location()
    {
        var result = Shell.Run(Binaries.Store, "agent", "--location-as-of=2026-01-02T03:00:00Z");
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("--location-as-of", result.Error, StringComparison.Ordinal);
    }

    static LocationOptions Read(string location, string time) =>
        ObjectStoreOptions.Read(
            new Command("read").WithOptions(ObjectStoreOptions.ForReading).Parse(["--location-as-of", time]),
            "--location",
            location
        );
}
