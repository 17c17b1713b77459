using Xunit;

namespace Store.Server.Tests;

/// <summary>Installs the native executable as kubespray installs etcd: by copying one file.</summary>
[Tier2]
public sealed class SingleFileTests : IDisposable
{
    const string InMemory = "/memfd:librocksdb.so";

    readonly string directory = Directory.CreateTempSubdirectory("store-alone-").FullName;

    static string Library => Path.Combine(Path.GetDirectoryName(Binaries.Store)!, "librocksdb.so");

    string Copy => Path.Combine(directory, "librocksdb.so");

    [Fact]
    public async Task The_executable_serves_when_it_is_copied_alone_and_named_etcd() =>
        Assert.Equal(InMemory, await LibraryOfMemberAsync());

    [Fact]
    public async Task The_same_library_next_to_the_executable_is_mapped_from_disk()
    {
        RequireNative();
        File.Copy(Library, Copy);
        Assert.Equal(Copy, await LibraryOfMemberAsync());
    }

    [Fact]
    public async Task A_library_that_another_user_could_have_planted_is_ignored()
    {
        RequireNative();
        File.Copy(Library, Copy);
        Shell.Run("chmod", "1777", directory).Succeeded();
        Assert.Equal(InMemory, await LibraryOfMemberAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_truncated_library_or_one_from_another_build_is_ignored(bool isTruncated)
    {
        RequireNative();
        var bytes = await File.ReadAllBytesAsync(Library, TestContext.Current.CancellationToken);
        // The ELF note with the build ID has a 20-byte value and the type 3.
        ReadOnlySpan<byte> note = [20, 0, 0, 0, 3, 0, 0, 0, .. "GNU\0"u8];
        if (!isTruncated)
            bytes[bytes.AsSpan().IndexOf(note) + note.Length] ^= 1;
        await File.WriteAllBytesAsync(
            Copy,
            isTruncated ? bytes[..100_000] : bytes,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(InMemory, await LibraryOfMemberAsync());
    }

    [Fact]
    public async Task The_executable_needs_no_mount_that_is_both_writable_and_executable()
    {
        RequireRoot();
        // The sysctl applies only to the new PID namespace. It exists since Linux 6.3.
        const string harden = """
            [ ! -e /proc/sys/vm/memfd_noexec ] || echo 2 >/proc/sys/vm/memfd_noexec
            mkdir data; mount -t tmpfs -o noexec none data
            for path in /dev/shm /tmp /; do mount -o remount,bind,ro $path 2>/dev/null || true; done
            """;
        Assert.Equal(InMemory, await LibraryOfMemberAsync(harden));
    }

    [Fact]
    public async Task A_library_that_cannot_be_loaded_is_reported_with_the_path_that_fixes_it()
    {
        RequireRoot();
        var (code, _, error) = await RunMemberAsync("mount -t tmpfs none /proc");

        Assert.Equal((int)Protocol.ExitCode.Failure, code);
        Assert.Contains(Copy, error.TrimEnd().Split('\n')[^1], StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", error, StringComparison.Ordinal);
        File.Copy(Library, Copy);
        Assert.Equal(0, (await RunMemberAsync("mount -t tmpfs none /proc")).ExitCode);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    static void RequireNative() =>
        Assert.False(File.Exists(Binaries.Store + ".dll"), "STORE_BIN must be the native executable.");

    static void RequireRoot() => Prerequisite.RequireRoot("Mounting a file system");

    /// <summary>Returns the file from which a member has mapped RocksDB.</summary>
    async Task<string> LibraryOfMemberAsync(string? mounts = null)
    {
        var (code, output, error) = await RunMemberAsync(mounts);
        Assert.True(code == 0, $"exit code {code}: {error}");
        return output.Trim();
    }

    /// <summary>
    /// Starts a copy of the executable, writes a key, prints the path of RocksDB and stops the member.
    /// </summary>
    /// <param name="mounts">Commands that run first, in private mount and PID namespaces.</param>
    Task<(int ExitCode, string Output, string Error)> RunMemberAsync(string? mounts)
    {
        RequireNative();
        File.Copy(Binaries.Store, Path.Combine(directory, "etcd"), overwrite: true);
        var (client, peer) = ($"http://127.0.0.1:{Ports.Allocate()}", $"http://127.0.0.1:{Ports.Allocate()}");
        var script = $$"""
            cd {{directory}}
            {{mounts}}
            env -i ./etcd --data-dir=data --listen-peer-urls={{peer}} \
                --listen-client-urls={{client}} --advertise-client-urls={{client}} &
            until curl -sf --noproxy '*' {{client}}/v3/kv/put -d '{"key": "YQ=="}' >/dev/null; do
                kill -0 $! 2>/dev/null || { wait $!; exit 99; }
                sleep 0.1
            done
            grep -s -m1 -o '/.*librocksdb.so' /proc/$!/maps || true
            kill $!; wait $!
            """;
        string[] isolation = mounts is null ? [] : ["unshare", "--pid", "--kill-child", "--mount-proc"];
        return Commands.RunAsync(
            "timeout",
            ["--signal=KILL", "120", .. isolation, "sh", "-ec", script],
            null,
            TestContext.Current.CancellationToken
        );
    }
}
