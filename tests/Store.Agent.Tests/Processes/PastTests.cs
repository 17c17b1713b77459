using Google.Protobuf;
using Grpc.Core;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>A member whose history is compacted, an agent beside it, and somebody who asks as before.</summary>
[Trait("Length", "Long")]
public sealed class PastTests : IAsyncLifetime
{
    static readonly ByteString Large = ByteString.CopyFrom(new byte[100_000]);

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("past-test-");
    LoopbackCluster cluster = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    KV.KVClient Keys => new(cluster[0].Channel);

    /// <summary>Revisions 2 to 7; compaction leaves what is there at 7.</summary>
    public async ValueTask InitializeAsync()
    {
        cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        folder.CreateSubdirectory("backups");
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Compacted_history_is_shown_compared_and_put_back_from_backups()
    {
        await using (var agent = StartAgent())
        {
            await WriteAsync(agent);
            Assert.Matches(
                """
                ^\+ /c/d  8  \S+   four
                \+ /c/c  7  \S+   three
                - /c/b  6  \S+   two
                ~ /c/a  5  \S+   one -> ONE
                \+ /c/b  3  \S+   two
                \+ /c/a  2  \S+   one
                Back to revision 1 \(\S+, from backup \S+\)\. For older ones say --since 3d, or another moment\.
                $
                """,
                await RunAsync("history", "/c/")
            );
            Assert.Matches(
                """
                ^- /c/b  6  \S+   two
                Back to revision 5 \(\S+, from backup \S+\)\.
                $
                """,
                await RunAsync("history", "/c/", "--since=5", "--deleted")
            );
            Assert.Matches(
                """
                ^/c/  revision 4 \(\S+, from backup \S+\) -> 8 \(now\): 1 changed, 1 deleted, 2 new
                ~ /c/a  5  \?   one -> ONE
                - /c/b  \?  \?   two
                \+ /c/c  7  \S+   three
                \+ /c/d  8  \S+   four
                When that was, shown as \?, is told by store history /c/
                $
                """,
                await RunAsync("diff", "/c/", "--from=4")
            );
            Assert.Contains(": 1 new\n", await RunAsync("diff", "/c/", "--from=2", "--to=4"), StringComparison.Ordinal);
            Assert.Equal("two\n", await RunAsync("show", "/c/b", "--at=4"));

            Assert.Matches(
                "^To revision 5 .*\nPuts back 1 \\(/c/.\\)\\.\nRevision 9\\. To undo: store revert 9\n$",
                await RunAsync("revert", "6", "--yes")
            );
            Assert.Equal("/c/a=ONE /c/b=two /c/c=three /c/d=four", await DumpAsync());
            Assert.Matches(
                "^To revision 4 .*\nChanges 1 \\(/c/.\\), deletes 2 \\(/c/., /c/.\\)\\.\n"
                    + "Revision 10\\. To undo: store revert 10\n$",
                await RunAsync("restore", "/c/", "--to=4", "--delete-new", "--yes")
            );
            Assert.Equal("/c/a=one /c/b=two", await DumpAsync());
            await RunAsync("revert", "10", "--yes");
            Assert.Equal("/c/a=ONE /c/b=two /c/c=three /c/d=four", await DumpAsync());
        }
        var refused = await StoreAsync("diff", "/c/", "--from=4");
        Assert.Contains("; no backup agent is connected to this member", refused.Error, StringComparison.Ordinal);
        Assert.Equal("+ /c/d", (await RunAsync("history", "/c/"))[..6]);
    }

    [Fact]
    public async Task The_member_tells_what_the_backups_hold_and_the_texts_of_problems_only_to_who_may_take_them()
    {
        var history = new HistoryService.HistoryServiceClient(cluster[0].Channel);
        var unknown = await history.BackupsAsync(new(), cancellationToken: Token);
        Assert.Equal("no backup agent is connected to this member", unknown.UnavailableReason);
        await using var agent = StartAgent(
            "--user=agent",
            $"--password-file={PasswordFile("agent")}",
            "--drill-interval=1s"
        );
        await WriteAsync(agent);
        await AddUsersAsync();
        await agent.WaitAsync("a drill", status => status.TryGetProperty("lastDrill", out _), Token);
        var told = await history.BackupsAsync(new(), await LoginAsync("root"), cancellationToken: Token);
        Assert.Equal("", told.UnavailableReason);
        Assert.InRange(told.RecoverableRevision, 7, 8);
        Assert.InRange(told.RecoverableToMs, told.RecoverableFromMs, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        // The first whole second after it.
        Assert.InRange(told.RecoverableFromMs - told.LastFull.TimeMs, 0, 999);
        Assert.False(told.LastVerification.Failed);
        Assert.Equal(Path.Combine(folder.FullName, "backups"), told.Location);
        var narrow = await history.BackupsAsync(new(), await LoginAsync("eve"), cancellationToken: Token);
        Assert.Equal((told.LastFull, ""), (narrow.LastFull, narrow.Location));
    }

    [Fact]
    public async Task Much_is_put_back_in_several_revisions_and_never_what_hangs_on_a_lease()
    {
        await using var agent = StartAgent();
        await new Lease.LeaseClient(cluster[0].Channel).LeaseGrantAsync(
            new() { ID = 7, TTL = 600 },
            cancellationToken: Token
        );
        await PutManyAsync();
        var held = new PutRequest { Key = Text("/c/lock"), Lease = 7 };
        var before = (await Keys.PutAsync(held, cancellationToken: Token)).Header.Revision;
        await DeleteManyAsync(agent);
        Assert.Matches(
            "Puts back 30 \\(.* and 27 more\\), skips 1 key that hangs on a lease\\.\n"
                + $"Revisions {before + 2} to {before + 3}\\. To undo: store revert {before + 3}, and so on with"
                + " each of them\n$",
            await RunAsync("restore", "/c/", $"--to={before}", "--yes")
        );
        var found = await Keys.RangeAsync(
            new() { Key = Text("/c/"), RangeEnd = Text("/c0") },
            cancellationToken: Token
        );
        Assert.Equal(30, found.Kvs.Count(keyValue => keyValue.Value == Large));
    }

    /// <summary>Somebody writes the last key all the time: the second revision finds it changed.</summary>
    [Fact]
    public async Task A_restore_that_ends_on_the_way_tells_what_it_has_written()
    {
        await using var agent = StartAgent();
        var before = await PutManyAsync();
        await DeleteManyAsync(agent);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var others = Task.Run(
            async () =>
            {
                while (!stop.IsCancellationRequested)
                    await PutAsync("39", "theirs");
            },
            Token
        );
        var history = new HistoryService.HistoryServiceClient(cluster[0].Channel);
        var request = new RestoreRequest
        {
            Key = Text("/c/"),
            RangeEnd = Text("/c0"),
            To = new() { Revision = before },
        };
        using var call = history.Restore(request, cancellationToken: Token);
        Assert.True(await call.ResponseStream.MoveNext(Token));
        var written = call.ResponseStream.Current;
        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
        await stop.CancelAsync();
        await others;
        Assert.Equal((StatusCode.Aborted, null), (failure.StatusCode, written.Totals));
        Assert.StartsWith("/c/10=", await DumpAsync(), StringComparison.Ordinal);
        await RunAsync("revert", $"{Assert.Single(written.Revisions)}", "--yes");
        Assert.Equal("/c/39=theirs", await DumpAsync());
    }

    [Fact]
    public async Task Whoever_may_not_read_a_key_now_does_not_learn_what_backups_know_of_it()
    {
        await using var agent = StartAgent("--user=agent", $"--password-file={PasswordFile("agent")}");
        await WriteAsync(agent);
        await AddUsersAsync();
        foreach (
            var command in new string[][]
            {
                ["show", "/c/b", "--at=4"],
                ["history", "/c/b", "--since=2"],
                ["diff", "/c/", "--from=4"],
                ["restore", "/c/", "--to=4", "--yes"],
                ["revert", "6", "--yes"],
            }
        )
        {
            var refused = await StoreAsync([.. command, "--user=eve:eve"]);
            Assert.Equal("", refused.Output);
            Assert.StartsWith($"store {command[0]}: permission denied: ", refused.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Reading_compacted_history_requires_the_history_role()
    {
        await using var agent = StartAgent("--user=agent", $"--password-file={PasswordFile("agent")}");
        await WriteAsync(agent);
        await AddUsersAsync();
        var (users, root) = (new Auth.AuthClient(cluster[0].Channel), await LoginAsync("root"));
        await users.UserGrantRoleAsync(
            new() { User = "eve", Role = "store:readwrite" },
            root,
            cancellationToken: Token
        );
        Assert.DoesNotContain("two", await RunAsync("history", "/c/", "--user=eve:eve"), StringComparison.Ordinal);
        string[][] commands =
        [
            ["show", "/c/b", "--at=4"],
            ["history", "/c/b", "--since=2"],
            ["diff", "/c/", "--from=4"],
            ["restore", "/c/", "--to=4", "--yes"],
            ["revert", "6", "--yes"],
        ];
        foreach (var command in commands)
        {
            var denied = await StoreAsync([.. command, "--user=eve:eve"]);
            Assert.DoesNotContain("two", denied.Output, StringComparison.Ordinal);
            Assert.Contains("grant-role NAME store:history", denied.Error, StringComparison.Ordinal);
        }
        await users.UserGrantRoleAsync(new() { User = "eve", Role = "store:history" }, root, cancellationToken: Token);
        Assert.Equal("two\n", await RunAsync("show", "/c/b", "--at=4", "--user=eve:eve"));
    }

    AgentUnderTest StartAgent(params string[] flags) =>
        new(
            cluster[0].ClientUrl,
            Path.Combine(folder.FullName, "backups"),
            Path.Combine(folder.FullName, "scratch"),
            flags
        );

    /// <summary>Their names are their passwords.</summary>
    async Task AddUsersAsync()
    {
        var users = new Auth.AuthClient(cluster[0].Channel);
        foreach (var (name, role) in new[] { ("root", "root"), ("agent", "store:backup"), ("eve", "") })
        {
            await users.UserAddAsync(new() { Name = name, Password = name }, cancellationToken: Token);
            if (role.Length > 0)
                await users.UserGrantRoleAsync(new() { User = name, Role = role }, cancellationToken: Token);
        }
        await users.AuthEnableAsync(new(), cancellationToken: Token);
        await UntilRootReadsBackupsAsync();
    }

    /// <summary>Enabling authentication ends the agent's calls, and it reconnects with its password.</summary>
    async Task UntilRootReadsBackupsAsync()
    {
        var output = "";
        for (var attempt = 0; attempt < 300 && output == ""; attempt++)
        {
            await Task.Delay(100, Token);
            output = (await StoreAsync("show", "/c/b", "--at=4", "--user=root:root")).Output;
        }
        Assert.Equal("two\n", output);
    }

    async Task<Metadata> LoginAsync(string name)
    {
        var request = new AuthenticateRequest { Name = name, Password = name };
        var users = new Auth.AuthClient(cluster[0].Channel);
        return new() { { "token", (await users.AuthenticateAsync(request, cancellationToken: Token)).Token } };
    }

    string PasswordFile(string password)
    {
        var file = Path.Combine(folder.FullName, "password");
        File.WriteAllText(file, password);
        return file;
    }

    async Task WriteAsync(AgentUnderTest agent)
    {
        await PutAsync("a", "one");
        await PutAsync("b", "two");
        await Keys.PutAsync(new() { Key = Text("/x") }, cancellationToken: Token);
        // So that all of this is in the first backup or behind it.
        await agent.WaitForRevisionAsync(4, Token);
        await PutAsync("a", "ONE");
        await Keys.DeleteRangeAsync(new() { Key = Text("/c/b") }, cancellationToken: Token);
        await PutAsync("c", "three");
        await CompactAsync(agent);
        await PutAsync("d", "four");
    }

    /// <summary>More than one request may hold.</summary>
    async Task<long> PutManyAsync()
    {
        var revision = 0L;
        for (var i = 10; i < 40; i++)
        {
            var request = new PutRequest { Key = Text($"/c/{i}"), Value = Large };
            revision = (await Keys.PutAsync(request, cancellationToken: Token)).Header.Revision;
        }
        return revision;
    }

    async Task DeleteManyAsync(AgentUnderTest agent)
    {
        await Keys.DeleteRangeAsync(new() { Key = Text("/c/"), RangeEnd = Text("/c0") }, cancellationToken: Token);
        await CompactAsync(agent);
    }

    async Task CompactAsync(AgentUnderTest agent)
    {
        var now = (await Keys.RangeAsync(new() { Key = Text("a") }, cancellationToken: Token)).Header.Revision;
        await agent.WaitForRevisionAsync(now, Token);
        await Keys.CompactAsync(new() { Revision = now, Physical = true }, cancellationToken: Token);
    }

    async Task PutAsync(string key, string value) =>
        await Keys.PutAsync(new() { Key = Text("/c/" + key), Value = Text(value) }, cancellationToken: Token);

    async Task<string> DumpAsync() =>
        string.Join(
            ' ',
            (
                await Keys.RangeAsync(new() { Key = Text("/c/"), RangeEnd = Text("/c0") }, cancellationToken: Token)
            ).Kvs.Select(keyValue => $"{keyValue.Key.ToStringUtf8()}={keyValue.Value.ToStringUtf8()}")
        );

    async Task<string> RunAsync(params string[] arguments) => (await StoreAsync(arguments)).Succeeded().Output;

    Task<ShellResult> StoreAsync(params string[] arguments) =>
        Shell.RunAsync(
            Binaries.Store,
            [.. arguments, "--endpoints=" + cluster[0].ClientUrl],
            null,
            TimeSpan.FromSeconds(60)
        );

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
