using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that real processes exit with the documented codes. The tests use literal numbers because the codes are a
/// public contract.
/// </summary>
[Tier2]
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
    public async Task An_invalid_flag_is_a_configuration_error(string flag) =>
        await AssertExitCodeAsync(2, flags: [flag]);

    [Fact]
    public async Task An_existing_member_with_an_empty_directory_reports_missing_data()
    {
        Directory.Delete(Path.Combine(directory, "member"), recursive: true);
        await AssertExitCodeAsync(10, flags: ["--initial-cluster-state=existing"]);
    }

    [Theory]
    [InlineData("*.wal", 520)]
    [InlineData("MANIFEST-*", 12)]
    public async Task A_checksum_mismatch_is_reported_as_corruption(string file, int offset)
    {
        var bytes = await File.ReadAllBytesAsync(Find(file), Token);
        bytes[offset] ^= 0xFF;
        await File.WriteAllBytesAsync(Find(file), bytes, Token);
        await AssertExitCodeAsync(11);
    }

    [Theory]
    [InlineData("*.sst")]
    [InlineData("MANIFEST-*")]
    [InlineData("current")]
    public async Task A_missing_file_is_reported_as_corruption(string file)
    {
        File.Delete(Find(file));
        await AssertExitCodeAsync(11);
    }

    [Fact]
    public async Task An_etcd_data_directory_is_reported_as_incompatible()
    {
        Directory.Delete(Path.Combine(directory, "member"), recursive: true);
        var snap = Directory.CreateDirectory(Path.Combine(directory, "member", "snap"));
        await File.WriteAllTextAsync(Path.Combine(snap.FullName, "db"), "", Token);
        await AssertExitCodeAsync(12);
    }

    [Fact]
    public async Task A_data_directory_in_use_by_another_process_is_reported_as_locked()
    {
        using var held = File.OpenHandle(Find("lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        await AssertExitCodeAsync(13);
    }

    [Fact]
    public async Task A_full_disk_is_not_reported_as_corruption()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        await AssertExitCodeAsync(14, InMountNamespace($"mount -t tmpfs -o size=16k none {directory}"));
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
    public async Task A_permission_error_is_not_reported_as_corruption(string entry, string mode)
    {
        Shell.Run("chmod", mode, Find(entry)).Succeeded();
        // Without these Linux capabilities, file permissions also apply to the root user.
        await AssertExitCodeAsync(
            15,
            Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : []
        );
    }

    /// <summary>Reading a directory fails with EISDIR, which has no dedicated exit code.</summary>
    [Fact]
    public async Task A_failed_read_in_RocksDB_is_an_IO_error()
    {
        var manifest = Find("MANIFEST-*");
        File.Delete(manifest);
        Directory.CreateDirectory(manifest);
        await AssertExitCodeAsync(16);
    }

    [Fact]
    public async Task A_read_only_file_system_is_an_IO_error()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        await AssertExitCodeAsync(16, InMountNamespace($"mount --bind -o ro {directory} {directory}"));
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

    async Task AssertExitCodeAsync(int expected, string[]? wrapper = null, string[]? flags = null)
    {
        var (client, peer) = ($"http://127.0.0.1:{Ports.Allocate()}", $"http://127.0.0.1:{Ports.Allocate()}");
        var (code, _, error) = await Commands.RunAsync(
            "timeout",
            [
                "30",
                .. wrapper ?? [],
                Binaries.Store,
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

    /// <summary>Provides the data directory of a member that was started and then stopped.</summary>
    public sealed class StoppedMember : IAsyncLifetime
    {
        MemberProcess store = null!;

        public async ValueTask InitializeAsync()
        {
            store = await MemberProcess.StartSingleAsync();
            await store.StopAsync();
        }

        public string Copy()
        {
            var copy = Directory.CreateTempSubdirectory("store-exit-").FullName;
            Shell.Run("cp", "-a", "--sparse=always", Path.Combine(store.DataDirectory, "member"), copy).Succeeded();
            return copy;
        }

        public ValueTask DisposeAsync() => store.DisposeAsync();
    }
}
