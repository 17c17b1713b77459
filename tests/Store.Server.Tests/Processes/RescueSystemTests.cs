using LocalCluster;
using Xunit;

namespace Store.Server.Tests;

/// <summary>The program in an environment that lacks what a normal system has, and with output that fails.</summary>
public sealed class RescueSystemTests : IDisposable
{
    readonly string root = Directory.CreateTempSubdirectory("store-chroot-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The .NET runtime needs /proc, so only the native program can run without it.</summary>
    static bool IsNative => !File.Exists(StoreUnderTest.Executable + ".dll");

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_snapshot_is_restored_and_served_in_a_chroot(bool withProc)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "chroot needs root");
        Assert.SkipUnless(withProc || IsNative, "this needs the native program");
        await SaveSnapshotAsync(Path.Combine(root, "snapshot.db"));
        var (client, peer) = ($"http://127.0.0.1:{Ports.Take()}", $"http://127.0.0.1:{Ports.Take()}");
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
    public async Task A_failure_is_one_line_and_an_exit_code(string command, int expected)
    {
        string[] arguments = ["-c", $"{StoreUnderTest.Executable} {command}"];
        var (code, _, error) = await StoreUnderTest.RunAsync("sh", arguments, null, Token);

        Assert.StartsWith("store", Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
        Assert.Equal(expected, code);
    }

    public void Dispose() => Directory.Delete(root, recursive: true);

    static async Task SaveSnapshotAsync(string file)
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.Url);
        var maintenance = new Protocol.Etcdserverpb.Maintenance.MaintenanceClient(channel);
        using var call = maintenance.Snapshot(new(), cancellationToken: Token);
        await using var snapshot = File.Create(file);
        while (await call.ResponseStream.MoveNext(Token))
            await snapshot.WriteAsync(call.ResponseStream.Current.Blob.Memory, Token);
    }

    /// <summary>The root is no mount point, and has only the program and the system's libraries. The mounts are
    /// read-only and private to the script.</summary>
    Task<(int ExitCode, string Output, string Error)> InChrootAsync(bool withProc, string script)
    {
        var runtime = Path.GetFullPath(
            "../../..",
            System.Runtime.InteropServices.RuntimeEnvironment.GetRuntimeDirectory()
        );
        var setup = $$"""
            bind() { [ ! -e "$1" ] || { mkdir -p "{{root}}$2" && mount --bind -o ro "$1" "{{root}}$2"; }; }
            for directory in /lib /lib64 /usr/lib; do bind $directory $directory; done
            bind {{Path.GetDirectoryName(StoreUnderTest.Executable)}} /app
            {{(IsNative ? "" : $"bind {runtime} /dotnet")}}
            {{(withProc ? $"mkdir {root}/proc; mount -t proc none {root}/proc" : "")}}
            store="env -i DOTNET_ROOT=/dotnet $(command -v chroot) {{root}} /app/store"
            """;
        string[] arguments = ["120", "unshare", "--mount", "sh", "-ec", $"{setup}\n{script}"];
        return StoreUnderTest.RunAsync("timeout", arguments, null, Token);
    }
}
