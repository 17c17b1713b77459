using Xunit;

namespace Store.Server.Tests;

/// <summary>Runs the program in a minimal environment, such as a rescue system, and with unwritable output.</summary>
[Tier2]
public sealed class MinimalEnvironmentTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("store-chroot-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Whether the executable is the native build. The .NET runtime requires /proc, so only the native build can run
    /// without it.
    /// </summary>
    static bool IsNative => !File.Exists(Binaries.Store + ".dll");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_is_restored_and_served_in_a_chroot(bool withProc)
    {
        Prerequisite.RequireRoot("chroot");
        Assert.True(withProc || IsNative, "Running without /proc requires STORE_BIN to be the native executable.");
        await SaveSnapshotAsync(Path.Combine(root, "snapshot.db"));
        var (client, peer) = ($"http://127.0.0.1:{Ports.Allocate()}", $"http://127.0.0.1:{Ports.Allocate()}");
        var member = $"--data-dir=/data --initial-cluster=default={peer} --initial-advertise-peer-urls={peer}";

        var (code, output, error) = await InChrootAsync(
            withProc,
            $"""
            $store snapshot restore /snapshot.db {member}
            $store inspect --data-dir=/data
            $store {member} --listen-peer-urls={peer} --listen-client-urls={client} --advertise-client-urls={client} &
            trap "kill $! 2>/dev/null || true" EXIT
            until curl -sf --noproxy '*' {client}/health; do kill -0 $!; sleep 0.1; done
            curl -sf --noproxy '*' {client}/metrics | grep '^etcd_server_has_leader'
            bind /dev /dev
            $store debug threads --data-dir=/data
            kill $!; wait $!
            """
        );

        Assert.True(code == 0, $"exit code {code}: {error}");
        Assert.Contains("etcd_server_has_leader 1", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("version > /dev/full", 14)]
    [InlineData("inspect --help > /dev/full", 14)]
    [InlineData("inspect --data-dir=''", 1)]
    public async Task A_failure_prints_one_line_and_sets_the_exit_code(string command, int expected)
    {
        string[] arguments = ["-c", $"{Binaries.Store} {command}"];
        var (code, _, error) = await Commands.RunAsync("sh", arguments, null, Token);

        Assert.StartsWith("store", Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Assert.Equal(expected, code);
    }

    public void Dispose() => Directory.Delete(root, recursive: true);

    static async Task SaveSnapshotAsync(string file)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.ClientUrl);
        var maintenance = new Protocol.Etcdserverpb.Maintenance.MaintenanceClient(channel);
        using var call = maintenance.Snapshot(new(), cancellationToken: Token);
        await using var snapshot = File.Create(file);
        while (await call.ResponseStream.MoveNext(Token))
            await snapshot.WriteAsync(call.ResponseStream.Current.Blob.Memory, Token);
    }

    /// <summary>
    /// Runs a script with a chroot that contains only the program and the system libraries. The root directory is not a
    /// mount point. The mounts are read-only and private to the script.
    /// </summary>
    Task<(int ExitCode, string Output, string Error)> InChrootAsync(bool withProc, string script)
    {
        var runtime = Path.GetFullPath(
            "../../..",
            System.Runtime.InteropServices.RuntimeEnvironment.GetRuntimeDirectory()
        );
        var setup = $$"""
            bind() { [ ! -e "$1" ] || { mkdir -p "{{root}}$2" && mount --bind -o ro "$1" "{{root}}$2"; }; }
            for directory in /lib /lib64 /usr/lib; do bind $directory $directory; done
            bind {{Path.GetDirectoryName(Binaries.Store)}} /app
            {{(IsNative ? "" : $"bind {runtime} /dotnet")}}
            {{(withProc ? $"mkdir {root}/proc; mount -t proc none {root}/proc" : "")}}
            store="env -i DOTNET_ROOT=/dotnet $(command -v chroot) {{root}} /app/store"
            """;
        string[] arguments = ["120", "unshare", "--mount", "sh", "-ec", $"{setup}\n{script}"];
        return Commands.RunAsync("timeout", arguments, null, Token);
    }
}
