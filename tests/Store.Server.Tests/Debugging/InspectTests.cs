using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>`store inspect`, for whom a member does not start.</summary>
public sealed class InspectTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_directory_is_told_beside_its_member_and_after_it_and_nothing_in_it_changes()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        using var channel = GrpcChannel.ForAddress(store.Url);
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

        var beside = await InspectAsync(store.Folder);
        Assert.Contains("A member runs on it", beside, StringComparison.Ordinal);
        Assert.Contains("put \"/registry/pods/p2\" (6 bytes)", beside, StringComparison.Ordinal);
        Assert.Contains("another process uses this data directory", beside, StringComparison.Ordinal);

        Assert.Equal(0, await store.StopAsync(Token));
        var before = Contents(store.Folder);
        var after = await InspectAsync(store.Folder);
        Assert.Matches(@"IDENTITY   member [0-9a-f]+ of cluster [0-9a-f]+\n", after);
        Assert.Contains("revision 5, never compacted", after, StringComparison.Ordinal);
        Assert.Matches(@" 3  /registry/pods/\n", after);
        Assert.Matches(@"Last write 20\d\d-\d\d-\d\dT\d\d:\d\d:\d\dZ\n", after);
        Assert.Contains("START      It would go on as member", after, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", after, StringComparison.Ordinal);
        // A terminal would obey it.
        Assert.DoesNotContain('\e', beside + after);
        Assert.Equal(before, Contents(store.Folder));
    }

    [Fact]
    public async Task A_damaged_log_is_the_reason_why_the_member_would_not_start()
    {
        await using var store = await StoreUnderTest.StartAsync(Token);
        Assert.Equal(0, await store.StopAsync(Token));
        var segment = Directory.GetFiles(Path.Combine(store.Folder, "member", "wal"), "*.wal").Order().First();
        await using (var file = File.OpenWrite(segment))
            file.Write("damage"u8);
        var told = await InspectAsync(store.Folder);
        Assert.Contains("START      It would refuse to start: " + segment, told, StringComparison.Ordinal);
        Assert.Contains("LOG        corrupt: " + segment, told, StringComparison.Ordinal);
        Assert.Matches(@"DISK       [\d,]+ of [\d,]+ bytes free", told);

        var (code, _, error) = await StoreUnderTest.RunAsync(
            StoreUnderTest.Executable,
            ["--name=one", $"--data-dir={store.Folder}", "--log-level=error"],
            null,
            Token
        );
        Assert.Equal(11, code);
        // The member adds its advice after the cause.
        Assert.Contains(error["store: ".Length..].Split(';')[0], told, StringComparison.Ordinal);

        await File.WriteAllTextAsync(Path.Combine(store.Folder, "member", "state", "current"), "damage", Token);
        Assert.Contains("STATE      corrupt: ", await InspectAsync(store.Folder), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_in_which_nobody_has_begun_is_told_as_such()
    {
        var folder = Directory.CreateTempSubdirectory("store-inspect-");
        Assert.Contains("It would begin anew", await InspectAsync(folder.FullName), StringComparison.Ordinal);
        folder.Delete();
    }

    static async Task<string> InspectAsync(string folder)
    {
        var (code, output, error) = await StoreUnderTest.RunAsync(
            StoreUnderTest.Executable,
            ["inspect", $"--data-dir={folder}"],
            null,
            Token
        );
        Assert.Equal((0, ""), (code, error));
        return output;
    }

    /// <summary>Names, sizes and times of everything.</summary>
    static IReadOnlyList<string> Contents(string folder) =>
        [
            .. new DirectoryInfo(folder)
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Select(file => $"{file.FullName} {file.Length} {file.LastWriteTimeUtc:O}")
                .Order(StringComparer.Ordinal),
        ];
}
