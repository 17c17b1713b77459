using System.Text.Json;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests <c>store inspect</c>, which helps to diagnose a member that does not start.</summary>
[Tier2]
public sealed class InspectTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Inspect_prints_a_summary_as_JSON()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        string[] command = ["inspect", $"--data-dir={store.DataDirectory}", "-o", "json"];
        var summary = JsonElement.Parse((await Commands.RunAsync(Binaries.Store, command, null, Token)).Output);
        Assert.True(summary.GetProperty("inUse").GetBoolean());
        Assert.False(summary.GetProperty("damaged").GetBoolean());
        Assert.True(summary.GetProperty("log").GetProperty("lastIndex").GetInt64() > 0);
    }

    [Fact]
    public async Task Inspect_reports_on_a_running_or_stopped_member_without_modifying_its_directory()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = GrpcChannel.ForAddress(store.ClientUrl);
        var kv = new KV.KVClient(channel);
        await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("/\e[2J/trap") }, cancellationToken: Token);
        for (var i = 0; i < 3; i++)
            await kv.PutAsync(
                new()
                {
                    Key = ByteString.CopyFromUtf8($"/registry/pods/p{i}"),
                    Value = ByteString.CopyFromUtf8("secret"),
                },
                cancellationToken: Token
            );

        var whileRunning = await InspectAsync(store.DataDirectory);
        Assert.Contains("A member is running", whileRunning, StringComparison.Ordinal);
        Assert.Contains("put \"/registry/pods/p2\" (6 bytes)", whileRunning, StringComparison.Ordinal);
        Assert.Contains("another process", whileRunning, StringComparison.Ordinal);

        Assert.Equal(0, await store.StopAsync());
        var before = Contents(store.DataDirectory);
        var afterStop = await InspectAsync(store.DataDirectory);
        Assert.Matches(@"IDENTITY   member [0-9a-f]+ of cluster [0-9a-f]+\n", afterStop);
        Assert.Contains("revision 5, never compacted", afterStop, StringComparison.Ordinal);
        Assert.Matches(@" 3  /registry/pods/\n", afterStop);
        Assert.Matches(@"Last write 20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ\n", afterStop);
        Assert.Matches("START      .*resume as member", afterStop);
        Assert.DoesNotContain("secret", afterStop, StringComparison.Ordinal);
        // A terminal would interpret the escape sequence in the key.
        Assert.DoesNotContain('\e', whileRunning + afterStop);
        Assert.Equal(before, Contents(store.DataDirectory));
    }

    [Fact]
    public async Task A_corrupt_WAL_is_reported_as_the_reason_why_the_member_would_not_start()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        Assert.Equal(0, await store.StopAsync());
        var segment = Directory.GetFiles(Path.Combine(store.DataDirectory, "member", "wal"), "*.wal").Order().First();
        await using (var file = File.OpenWrite(segment))
            file.Write("damage"u8);
        var report = await InspectAsync(store.DataDirectory);
        Assert.Contains("START      The member would refuse to start: " + segment, report, StringComparison.Ordinal);
        Assert.Contains("LOG        corrupt: " + segment, report, StringComparison.Ordinal);
        Assert.Matches(@"DISK       [\d,]+ of [\d,]+ bytes free", report);

        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            ["--name=one", $"--data-dir={store.DataDirectory}", "--log-level=error"],
            null,
            Token
        );
        Assert.Equal(11, code);
        // The member's error message contains the cause followed by advice, so compare only the cause.
        Assert.Contains(error["store: ".Length..].Split(';')[0], report, StringComparison.Ordinal);

        await File.WriteAllTextAsync(Path.Combine(store.DataDirectory, "member", "state", "current"), "damage", Token);
        Assert.Contains("STATE      corrupt: ", await InspectAsync(store.DataDirectory), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_directory_is_reported_as_ready_to_bootstrap()
    {
        var directory = Directory.CreateTempSubdirectory("store-inspect-");
        Assert.Contains("would bootstrap", await InspectAsync(directory.FullName), StringComparison.Ordinal);
        directory.Delete();
    }

    static async Task<string> InspectAsync(string directory)
    {
        var (code, output, error) = await Commands.RunAsync(
            Binaries.Store,
            ["inspect", $"--data-dir={directory}"],
            null,
            Token
        );
        Assert.Equal((0, ""), (code, error));
        return output;
    }

    /// <summary>Returns the name, size and modification time of every file in the directory.</summary>
    static IReadOnlyList<string> Contents(string directory) =>
        [
            .. new DirectoryInfo(directory)
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Select(file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc:O}")
                .Order(StringComparer.Ordinal),
        ];
}
