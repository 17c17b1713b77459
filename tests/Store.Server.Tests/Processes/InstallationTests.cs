using Xunit;

namespace Store.Server.Tests;

/// <summary>Installs the native executable and its library by copying the two files.</summary>
[Tier2]
public sealed class InstallationTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("store-installed-").FullName;

    static string Library => Path.Combine(Path.GetDirectoryName(Binaries.Store)!, "librocksdb.so");

    string Copy => Path.Combine(directory, "librocksdb.so");

    [Fact]
    public async Task The_executable_serves_with_the_library_next_to_it_when_it_is_named_etcd()
    {
        InstallLibrary();
        Assert.Equal(Copy, await LibraryOfMemberAsync());
    }

    [Fact]
    public async Task A_missing_library_is_reported_with_its_path_although_the_search_path_has_one() =>
        Assert.Contains(Copy, await FailureOfMemberAsync(), StringComparison.Ordinal);

    [Fact]
    public async Task A_library_that_another_user_could_have_planted_is_rejected()
    {
        InstallLibrary();
        Shell.Run("chmod", "1777", directory).Succeeded();
        Assert.Contains(directory, await FailureOfMemberAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_executable_needs_no_mount_that_is_both_writable_and_executable()
    {
        RequireRoot();
        InstallLibrary();
        const string harden = """
            mkdir data; mount -t tmpfs -o noexec none data
            for path in /dev/shm /tmp /; do mount -o remount,bind,ro $path 2>/dev/null || true; done
            """;
        Assert.Equal(Copy, await LibraryOfMemberAsync(harden));
    }

    [Fact]
    public async Task The_library_is_found_without_the_proc_file_system()
    {
        RequireRoot();
        InstallLibrary();
        Assert.Equal(0, (await RunMemberAsync("mount -t tmpfs none /proc")).ExitCode);
    }

    [Fact]
    public async Task A_member_and_its_clients_use_TLS_as_a_user_without_a_home_directory()
    {
        RequireRoot();
        string[] asUnknownUser = ["-u", "HOME", "unshare", "--map-user=61999", Binaries.Store];
        using var certificates = new ClusterCertificates();
        var (client, peer) = (Ports.Allocate(), Ports.Allocate());
        string[] flags =
        [
            $"--data-dir={directory}/data",
            $"--listen-client-urls=https://127.0.0.1:{client}",
            $"--advertise-client-urls=https://127.0.0.1:{client}",
            $"--listen-peer-urls=https://127.0.0.1:{peer}",
            .. certificates.MemberFlags,
        ];
        await using var member = new MemberProcess(
            Product.Store,
            "one",
            directory,
            client,
            peer,
            asUnknownUser,
            certificates
        )
        {
            Program = "env",
        };
        member.Start(flags);
        await member.WaitForLogAsync("ready to serve client requests");
        Shell
            .Run(
                "env",
                [.. asUnknownUser, "upgrade", "check", $"--endpoints={member.ClientUrl}", .. certificates.EtcdctlFlags]
            )
            .Succeeded();
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    static void RequireNative() =>
        Assert.False(File.Exists(Binaries.Store + ".dll"), "STORE_BIN must be the native executable.");

    static void RequireRoot() => Prerequisite.RequireRoot("Mounting a file system");

    void InstallLibrary()
    {
        RequireNative();
        File.Copy(Library, Copy);
    }

    /// <summary>Returns the last line that a member printed before it failed.</summary>
    async Task<string> FailureOfMemberAsync()
    {
        var (code, _, error) = await RunMemberAsync(mounts: null);
        Assert.Equal((int)Protocol.ExitCode.Failure, code);
        Assert.DoesNotContain("   at ", error, StringComparison.Ordinal);
        return error.TrimEnd().Split('\n')[^1];
    }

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
            env -i LD_LIBRARY_PATH={{Path.GetDirectoryName(Library)}} \
                ./etcd --data-dir=data --listen-peer-urls={{peer}} \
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
