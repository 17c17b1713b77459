using System.Text;
using Microsoft.Extensions.Time.Testing;
using Store.Startup;
using Store.Telemetry.Logging;
using Xunit;

namespace Store.Server.Tests;

public class ConsoleFormatTests
{
    /// <summary>As etcd's logger writes them: whoever takes its lines apart can take these.</summary>
    [Fact]
    public void Fields_stand_at_the_end_of_the_line_as_one_JSON_object()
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

    /// <summary>As where standard error is a file on a full disk: a line may be lost, and never the member.</summary>
    [Fact]
    public void A_line_that_cannot_be_written_fails_nobody()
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
    public void A_line_begins_with_the_local_time_as_Go_writes_it(int minutesAhead, string expected)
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
