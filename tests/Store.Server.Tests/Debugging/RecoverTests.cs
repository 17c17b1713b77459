using Xunit;

namespace Store.Server.Tests;

/// <summary>What `store recover` says to directories that it cannot go on with.</summary>
public sealed class RecoverTests : IDisposable
{
    readonly string folder = Directory.CreateTempSubdirectory("store-recover-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_directory_that_is_none_of_a_member_is_refused_and_left_as_it_is()
    {
        await RefusedAsync("there is no such directory", $"--data-dir={folder}/missing");
        await RefusedAsync("no member has begun here", $"--data-dir={folder}");
        await RefusedAsync("unexpected argument '/data'", "/data");
        await RefusedAsync("several data directories are only compared", "--data-dir=a", "--data-dir=b", "--yes");
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder));

        Directory.CreateDirectory(Path.Combine(folder, "member", "snap"));
        await File.WriteAllTextAsync(Path.Combine(folder, "member", "snap", "db"), "", Token);
        await RefusedAsync("this is a data directory of etcd", $"--data-dir={folder}");
    }

    [Fact]
    public async Task A_member_that_runs_or_is_alone_or_is_damaged_is_left_as_it_is()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        await RefusedAsync("a member runs on this data directory; stop it first", $"--data-dir={store.Folder}");
        Assert.Equal(0, await store.StopAsync(Token));

        var (code, output, _) = await RunAsync($"--data-dir={store.Folder}");
        Assert.Equal(0, code);
        Assert.Contains("the only member already: start it. Nothing was changed", output, StringComparison.Ordinal);

        var segment = Directory.GetFiles(Path.Combine(store.Folder, "member", "wal"), "*.wal").Order().First();
        await using (var file = File.OpenWrite(segment))
            file.Write("damage"u8);
        await RefusedAsync($"{segment}: offset 0", $"--data-dir={store.Folder}", "--yes");
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    static async Task RefusedAsync(string why, params string[] arguments)
    {
        var (code, output, error) = await RunAsync(arguments);
        Assert.Equal((1, ""), (code, output));
        Assert.Contains(why, error, StringComparison.Ordinal);
        Assert.StartsWith("store recover: ", Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    static Task<(int ExitCode, string Output, string Error)> RunAsync(params string[] arguments) =>
        StoreUnderTest.RunAsync(StoreUnderTest.Executable, ["recover", .. arguments], null, Token);
}
