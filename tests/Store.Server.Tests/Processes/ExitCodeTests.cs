using LocalCluster;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Real processes exit with the documented codes. The numbers are literals: they are a contract.</summary>
public sealed class ExitCodeTests(ExitCodeTests.StoppedMember member)
    : IClassFixture<ExitCodeTests.StoppedMember>,
        IDisposable
{
    readonly string directory = member.Copy();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("--no-such-flag")]
    [InlineData("--election-timeout=1")]
    [InlineData("--log-outputs=/dev/null/log")]
    public async Task An_invalid_flag_is_a_configuration_error(string flag) => await ExitsAsync(2, flags: [flag]);

    [Fact]
    public async Task An_existing_member_with_an_empty_directory_reports_missing_data()
    {
        Directory.Delete(Path.Combine(directory, "member"), recursive: true);
        await ExitsAsync(10, flags: ["--initial-cluster-state=existing"]);
    }

    [Theory]
    [InlineData("*.wal", 520)]
    [InlineData("MANIFEST-*", 12)]
    public async Task A_checksum_mismatch_is_corruption(string file, int offset)
    {
        var bytes = await File.ReadAllBytesAsync(Find(file), Token);
        bytes[offset] ^= 0xFF;
        await File.WriteAllBytesAsync(Find(file), bytes, Token);
        await ExitsAsync(11);
    }

    [Theory]
    [InlineData("*.sst")]
    [InlineData("MANIFEST-*")]
    [InlineData("current")]
    public async Task A_lost_file_is_corruption(string file)
    {
        File.Delete(Find(file));
        await ExitsAsync(11);
    }

    [Fact]
    public async Task A_data_directory_of_etcd_is_incompatible()
    {
        var snap = Directory.CreateDirectory(Path.Combine(directory, "member", "snap"));
        await File.WriteAllTextAsync(Path.Combine(snap.FullName, "db"), "", Token);
        await ExitsAsync(12);
    }

    [Fact]
    public async Task A_directory_that_another_process_uses_is_locked()
    {
        using var held = File.OpenHandle(Find("lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        await ExitsAsync(13);
    }

    [Fact]
    public async Task A_full_disk_is_not_corruption()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await ExitsAsync(14, InMountNamespace($"mount -t tmpfs -o size=16k none {directory}"));
    }

    [Theory]
    [InlineData("lock", "000")]
    [InlineData("identity", "000")]
    [InlineData("wal", "000")]
    [InlineData("*.wal", "000")]
    [InlineData("state", "600")]
    [InlineData("engine-*", "500")]
    [InlineData("MANIFEST-*", "000")]
    [InlineData("*.sst", "000")]
    public async Task Denied_access_is_not_corruption(string entry, string mode)
    {
        Shell.Run("chmod", mode, Find(entry)).Succeeded();
        // Without these capabilities, file modes apply to root too.
        await ExitsAsync(
            15,
            Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : []
        );
    }

    /// <summary>Reading a directory fails with EISDIR, an error that has no exit code of its own.</summary>
    [Fact]
    public async Task A_failed_read_in_RocksDB_is_an_IO_error()
    {
        var manifest = Find("MANIFEST-*");
        File.Delete(manifest);
        Directory.CreateDirectory(manifest);
        await ExitsAsync(16);
    }

    [Fact]
    public async Task A_read_only_file_system_is_an_IO_error()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await ExitsAsync(16, InMountNamespace($"mount --bind -o ro {directory} {directory}"));
    }

    public void Dispose()
    {
        Shell.Run("chmod", "-R", "u+rwx", directory);
        Directory.Delete(directory, recursive: true);
    }

    static string[] InMountNamespace(string mount) =>
        ["unshare", "--mount", "sh", "-c", $"{mount} && exec \"$@\"", "sh"];

    string Find(string pattern) =>
        Directory.GetFileSystemEntries(directory, pattern, SearchOption.AllDirectories).Order().First();

    async Task ExitsAsync(int expected, string[]? wrapper = null, string[]? flags = null)
    {
        var (client, peer) = ($"http://127.0.0.1:{Ports.Take()}", $"http://127.0.0.1:{Ports.Take()}");
        var (code, _, error) = await StoreUnderTest.RunAsync(
            "timeout",
            [
                "30",
                .. wrapper ?? [],
                StoreUnderTest.Executable,
                "--name=one",
                $"--data-dir={directory}",
                $"--listen-client-urls={client}",
                $"--advertise-client-urls={client}",
                $"--listen-peer-urls={peer}",
                $"--initial-advertise-peer-urls={peer}",
                "--log-level=error",
                .. flags ?? [],
            ],
            null,
            Token
        );
        Assert.True(code == expected, $"exit code {code}: {error}");
    }

    /// <summary>The data directory of a member that has run and was stopped.</summary>
    public sealed class StoppedMember : IAsyncLifetime
    {
        StoreUnderTest store = null!;

        public async ValueTask InitializeAsync()
        {
            store = await StoreUnderTest.StartAsync(Token);
            await store.StopAsync(Token);
        }

        public string Copy()
        {
            var copy = Directory.CreateTempSubdirectory("store-exit-").FullName;
            Shell.Run("cp", "-a", "--sparse=always", Path.Combine(store.Folder, "member"), copy).Succeeded();
            return copy;
        }

        public ValueTask DisposeAsync() => store.DisposeAsync();
    }
}
