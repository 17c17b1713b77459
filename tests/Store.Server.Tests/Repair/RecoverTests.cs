using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests how <c>store recover</c> handles data directories that cannot be recovered.</summary>
[Tier2]
public sealed class RecoverTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("store-recover-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_directory_that_does_not_belong_to_a_member_is_rejected_and_left_unchanged()
    {
        await AssertRejectedAsync("no such directory", $"--data-dir={directory}/missing");
        await AssertRejectedAsync("not been initialized", $"--data-dir={directory}");
        await AssertRejectedAsync("unexpected argument '/data'", "/data");
        await AssertRejectedAsync("several data directories", "--data-dir=a", "--data-dir=b", "--yes");
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory));

        Directory.CreateDirectory(Path.Combine(directory, "member", "snap"));
        await File.WriteAllTextAsync(Path.Combine(directory, "member", "snap", "db"), "", Token);
        await AssertRejectedAsync("etcd data directory", $"--data-dir={directory}");
    }

    [Fact]
    public async Task The_directory_of_a_running_sole_or_corrupt_member_is_left_unchanged()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        await AssertRejectedAsync("member is running", $"--data-dir={store.DataDirectory}");
        Assert.Equal(0, await store.StopAsync());

        var (code, output, _) = await RunAsync($"--data-dir={store.DataDirectory}");
        Assert.Equal(0, code);
        Assert.Contains("already the only member", output, StringComparison.Ordinal);
        Assert.Contains("No changes", output, StringComparison.Ordinal);

        var segment = Directory.GetFiles(Path.Combine(store.DataDirectory, "member", "wal"), "*.wal").Order().First();
        await using (var file = File.OpenWrite(segment))
            file.Write("damage"u8);
        await AssertRejectedAsync($"{segment}: offset 0", $"--data-dir={store.DataDirectory}", "--yes");
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    static async Task AssertRejectedAsync(string reason, params string[] arguments)
    {
        var (code, output, error) = await RunAsync(arguments);
        Assert.Equal((1, ""), (code, output));
        Assert.Contains(reason, error, StringComparison.Ordinal);
        Assert.StartsWith("store recover: ", Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    static Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
        Commands.RunAsync(Binaries.Store, ["recover", .. arguments], null, Token);
}
