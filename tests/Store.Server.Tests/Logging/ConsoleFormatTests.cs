using System.Text;
using Microsoft.Extensions.Time.Testing;
using Store.Startup;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

public class ConsoleFormatTests
{
    /// <summary>The format matches etcd's logger, so parsers for etcd's log can parse it.</summary>
    [Fact]
    public void Fields_are_written_at_the_end_of_the_line_as_one_JSON_object()
    {
        using var written = new MemoryStream();
        using (
            var lines = new EtcdLoggerProvider([new StreamOutput(written)], new() { Json = false }, TimeProvider.System)
        )
        {
            var logger = lines.CreateLogger("Store");
            StartupLog.ClientListeners(logger, ["a:1", "b:1"]);
            StartupLog.DefaultQuota(logger, 7, "7 B,\n\u001b[2J");
            StartupLog.Ready(logger);
        }

        Assert.Equal(
            [
                "info\tStore/ClientListeners\tconfiguring client listeners\t{\"listen-client-urls\": [\"a:1\","
                    + " \"b:1\"]}",
                "info\tStore/DefaultQuota\tenabled backend quota with default value\t{\"quota-size-bytes\": 7,"
                    + " \"quota-size\": \"7 B,\\n\\u001B[2J\"}",
                "info\tStore/Ready\tready to serve client requests",
            ],
            Encoding
                .UTF8.GetString(written.ToArray())
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => line.Split('\t', 2)[1])
        );
    }

    /// <summary>
    /// Standard error can be a file on a full disk. The log line may be lost, but the member must keep running.
    /// </summary>
    [Fact]
    public void A_failed_write_does_not_throw_or_affect_other_outputs()
    {
        using var full = new FileStream("/dev/full", FileMode.Open, FileAccess.Write, FileShare.Write, bufferSize: 0);
        using var written = new MemoryStream();
        using (
            var lines = new EtcdLoggerProvider(
                [new StreamOutput(full), new StreamOutput(written)],
                new(),
                TimeProvider.System
            )
        )
            StartupLog.Ready(lines.CreateLogger("Store"));
        Assert.Contains("ready to serve", Encoding.UTF8.GetString(written.ToArray()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, "2026-01-31T12:00:00.000000Z")]
    [InlineData(60, "2026-01-31T13:00:00.000000+0100")]
    [InlineData(-210, "2026-01-31T08:30:00.000000-0330")]
    public void A_line_starts_with_the_local_time_in_Go_format(int minutesAhead, string expected)
    {
        var time = new FakeTimeProvider(new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
        time.SetLocalTimeZone(
            TimeZoneInfo.CreateCustomTimeZone("here", TimeSpan.FromMinutes(minutesAhead), "here", "here")
        );
        using var written = new MemoryStream();
        using (var lines = new EtcdLoggerProvider([new StreamOutput(written)], new() { Json = false }, time))
            StartupLog.Ready(lines.CreateLogger("Store"));
        Assert.StartsWith(expected + "\tinfo\t", Encoding.UTF8.GetString(written.ToArray()), StringComparison.Ordinal);
    }
}
