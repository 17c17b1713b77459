using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Verifies that other users of the machine cannot access the member's files.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
[Tier2]
public sealed class FileModeTests : IDisposable
{
    const UnixFileMode Others =
        UnixFileMode.GroupRead
        | UnixFileMode.GroupWrite
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherWrite
        | UnixFileMode.OtherExecute;

    readonly string directory = Directory.CreateTempSubdirectory("file-modes-").FullName;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Other_users_cannot_open_the_data_directory_the_WAL_or_restored_files()
    {
        // Start with a WAL directory that other users can access.
        var wal = Path.Combine(directory, "wal");
        Directory.CreateDirectory(wal);
        File.SetUnixFileMode(wal, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute | Others);
        var (data, snapshot, restored) = (
            Path.Combine(directory, "data"),
            Path.Combine(directory, "snapshot"),
            Path.Combine(directory, "restored")
        );
        await using (
            var store = await MemberProcess.StartSingleAsync($"--data-dir={data}", $"--wal-dir={wal}", "--auto-tls")
        )
        {
            using var channel = GrpcChannel.ForAddress(
                store.ClientUrl,
                new() { HttpClient = TlsClientTests.Http(null), DisposeHttpClient = true }
            );
            await new KV.KVClient(channel).PutAsync(
                new() { Key = AuthEnabledStore.Text("k"), Value = AuthEnabledStore.Text("v") },
                cancellationToken: Token
            );
            using var call = new Maintenance.MaintenanceClient(channel).Snapshot(new(), cancellationToken: Token);
            await using var file = File.Create(snapshot);
            await foreach (var piece in call.ResponseStream.ReadAllAsync(Token))
                await file.WriteAsync(piece.Blob.Memory, Token);
        }

        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            ["snapshot", "restore", snapshot, "--data-dir", restored],
            null,
            Token
        );
        Assert.True(code == 0, error);
        Assert.NotEmpty(Directory.GetFiles(wal));
        var open =
            from entry in new[] { data, wal, restored }.SelectMany(root =>
                Directory.EnumerateFileSystemEntries(root, "*", SearchOption.AllDirectories)
            )
            let mode = File.GetUnixFileMode(entry)
            where (mode & Others) != UnixFileMode.None
            select $"{entry}: {mode}";
        Assert.Empty(open);
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);
}
