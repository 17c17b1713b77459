using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Tests the history commands on a compacted member. The member's agent serves the compacted revisions from backups.
/// </summary>
[Tier2]
public sealed class CompactedHistoryTests : IAsyncLifetime
{
    static readonly ByteString Large = ByteString.CopyFrom(new byte[100_000]);

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("past-test-");
    LoopbackCluster cluster = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    KV.KVClient Keys => new(cluster[0].Channel);

    public async ValueTask InitializeAsync()
    {
        cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Cancellation);
        directory.CreateSubdirectory("backups");
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Compacted_history_can_be_listed_compared_and_restored_from_backups()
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
                .*revision 1 \(\S+, from backup \S+\)\..*--since 3d.*
                $
                """,
                await RunAsync("history", "/c/")
            );
            Assert.Matches(
                """
                ^- /c/b  6  \S+   two
                .*revision 5 \(\S+, from backup \S+\)\.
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
                .*\?.*store history /c/ --endpoints .*
                $
                """,
                await RunAsync("diff", "/c/", "--since=4")
            );
            Assert.Contains(
                ": 1 new\n",
                await RunAsync("diff", "/c/", "--since=2", "--until=4"),
                StringComparison.Ordinal
            );
            Assert.Equal("two\n", await RunAsync("show", "/c/b", "--at=4"));

            Assert.Matches(
                "^.*revision 5 .*\nRestores 1 \\(/c/.\\)\\.\n.*revision 9\\..*store revert 9 .*\n$",
                await RunAsync("revert", "6", "--yes")
            );
            Assert.Equal("/c/a=ONE /c/b=two /c/c=three /c/d=four", await DumpAsync());
            Assert.Matches(
                "^.*revision 4 .*\nChanges 1 \\(/c/.\\), deletes 2 \\(/c/., /c/.\\)\\.\n.*revision 10\\..*store revert"
                    + " 10 .*\n$",
                await RunAsync("restore", "/c/", "--at=4", "--delete-new", "--yes")
            );
            Assert.Equal("/c/a=one /c/b=two", await DumpAsync());
            await RunAsync("revert", "10", "--yes");
            Assert.Equal("/c/a=ONE /c/b=two /c/c=three /c/d=four", await DumpAsync());
        }
        var rejected = await StoreAsync("diff", "/c/", "--since=4");
        Assert.Contains("no backup agent", rejected.Error, StringComparison.Ordinal);
        Assert.Equal("+ /c/d", (await RunAsync("history", "/c/"))[..6]);
    }

    [Fact]
    public async Task The_member_reports_backup_status_but_shows_details_only_to_privileged_users()
    {
        var history = new HistoryService.HistoryServiceClient(cluster[0].Channel);
        var unknown = await history.BackupsAsync(new(), cancellationToken: Cancellation);
        Assert.Contains("no backup agent", unknown.UnavailableReason, StringComparison.Ordinal);
        await using var agent = StartAgent(
            "--user=agent",
            $"--password-file={PasswordFile("agent")}",
            "--verification-interval=1s"
        );
        await WriteAsync(agent);
        await AddUsersAsync();
        await agent.WaitAsync(
            "restore verification has completed",
            status => status.TryGetProperty("lastVerification", out _),
            Cancellation
        );
        var backups = await history.BackupsAsync(
            new(),
            await AuthenticateAsync("root"),
            cancellationToken: Cancellation
        );
        Assert.Equal("", backups.UnavailableReason);
        Assert.InRange(backups.RecoverableRevision, 7, 8);
        Assert.InRange(
            backups.RecoverableToMs,
            backups.RecoverableFromMs,
            DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()
        );
        // The recovery window starts at the first whole second after the full backup.
        Assert.InRange(backups.RecoverableFromMs - backups.LastFull.TimeMs, 0, 999);
        Assert.False(backups.LastVerification.Failed);
        Assert.Equal(Path.Combine(directory.FullName, "backups"), backups.Location);
        var restricted = await history.BackupsAsync(
            new(),
            await AuthenticateAsync("eve"),
            cancellationToken: Cancellation
        );
        Assert.Equal((backups.LastFull, ""), (restricted.LastFull, restricted.Location));
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_large_restore_spans_several_revisions_and_skips_keys_attached_to_a_lease()
    {
        await using var agent = StartAgent();
        await new Lease.LeaseClient(cluster[0].Channel).LeaseGrantAsync(
            new() { ID = 7, TTL = 600 },
            cancellationToken: Cancellation
        );
        await PutManyAsync();
        var leased = new PutRequest { Key = Text("/c/lock"), Lease = 7 };
        var before = (await Keys.PutAsync(leased, cancellationToken: Cancellation)).Header.Revision;
        await DeleteManyAsync(agent);
        Assert.Matches(
            $"Restores 30 \\(.* and 27 more\\), skips 1 key .*lease\\.\n.*revisions {before + 2} to"
                + $" {before + 3}\\..*each revision.*store revert {before + 3} .*\n$",
            await RunAsync("restore", "/c/", $"--at={before}", "--yes")
        );
        var found = await Keys.RangeAsync(
            new() { Key = Text("/c/"), RangeEnd = Text("/c0") },
            cancellationToken: Cancellation
        );
        Assert.Equal(30, found.Kvs.Count(keyValue => keyValue.Value == Large));
    }

    /// <summary>
    /// The restore is written in several revisions. Another client continuously updates the last key, which causes a
    /// conflict in the second revision.
    /// </summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task An_aborted_restore_reports_the_revisions_that_it_has_written()
    {
        await using var agent = StartAgent();
        var before = await PutManyAsync();
        await DeleteManyAsync(agent);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var concurrentWriter = Task.Run(
            async () =>
            {
                while (!stop.IsCancellationRequested)
                    await PutAsync("39", "concurrent");
            },
            Cancellation
        );
        var history = new HistoryService.HistoryServiceClient(cluster[0].Channel);
        var request = new RestoreRequest
        {
            Key = Text("/c/"),
            RangeEnd = Text("/c0"),
            To = new() { Revision = before },
        };
        using var call = history.Restore(request, cancellationToken: Cancellation);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        var written = call.ResponseStream.Current;
        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Cancellation));
        await stop.CancelAsync();
        await concurrentWriter;
        Assert.Equal((StatusCode.Aborted, null), (failure.StatusCode, written.Totals));
        Assert.StartsWith("/c/10=", await DumpAsync(), StringComparison.Ordinal);
        await RunAsync("revert", $"{Assert.Single(written.Revisions)}", "--yes");
        Assert.Equal("/c/39=concurrent", await DumpAsync());
    }

    [Fact]
    public async Task A_user_who_cannot_read_a_key_cannot_read_its_history_from_backups()
    {
        await using var agent = StartAgent("--user=agent", $"--password-file={PasswordFile("agent")}");
        await WriteAsync(agent);
        await AddUsersAsync();
        foreach (
            var command in new string[][]
            {
                ["show", "/c/b", "--at=4"],
                ["history", "/c/b", "--since=2"],
                ["diff", "/c/", "--since=4"],
                ["restore", "/c/", "--at=4", "--yes"],
                ["revert", "6", "--yes"],
            }
        )
        {
            var rejected = await StoreAsync([.. command, "--user=eve:eve"]);
            Assert.Equal("", rejected.Output);
            Assert.StartsWith($"store {command[0]}: permission denied: ", rejected.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Reading_compacted_history_requires_the_history_role()
    {
        await using var agent = StartAgent("--user=agent", $"--password-file={PasswordFile("agent")}");
        await WriteAsync(agent);
        await AddUsersAsync();
        var (users, root) = (new Auth.AuthClient(cluster[0].Channel), await AuthenticateAsync("root"));
        await users.UserGrantRoleAsync(
            new() { User = "eve", Role = "store:readwrite" },
            root,
            cancellationToken: Cancellation
        );
        Assert.DoesNotContain("two", await RunAsync("history", "/c/", "--user=eve:eve"), StringComparison.Ordinal);
        string[][] commands =
        [
            ["show", "/c/b", "--at=4"],
            ["history", "/c/b", "--since=2"],
            ["diff", "/c/", "--since=4"],
            ["restore", "/c/", "--at=4", "--yes"],
            ["revert", "6", "--yes"],
        ];
        foreach (var command in commands)
        {
            var denied = await StoreAsync([.. command, "--user=eve:eve"]);
            Assert.DoesNotContain("two", denied.Output, StringComparison.Ordinal);
            Assert.Contains("grant-role NAME store:history", denied.Error, StringComparison.Ordinal);
        }
        await users.UserGrantRoleAsync(
            new() { User = "eve", Role = "store:history" },
            root,
            cancellationToken: Cancellation
        );
        Assert.Equal("two\n", await RunAsync("show", "/c/b", "--at=4", "--user=eve:eve"));
    }

    AgentUnderTest StartAgent(params string[] flags) =>
        new(
            cluster[0].ClientUrl,
            Path.Combine(directory.FullName, "backups"),
            Path.Combine(directory.FullName, "scratch"),
            flags
        );

    /// <summary>Adds the test users and enables authentication. Each password equals the user name.</summary>
    async Task AddUsersAsync()
    {
        var users = new Auth.AuthClient(cluster[0].Channel);
        foreach (var (name, role) in new[] { ("root", "root"), ("agent", "store:backup"), ("eve", "") })
        {
            await users.UserAddAsync(new() { Name = name, Password = name }, cancellationToken: Cancellation);
            if (role.Length > 0)
                await users.UserGrantRoleAsync(new() { User = name, Role = role }, cancellationToken: Cancellation);
        }
        await users.AuthEnableAsync(new(), cancellationToken: Cancellation);
        await WaitUntilRootCanReadBackupsAsync();
    }

    /// <summary>
    /// Waits until the root user can read from backups. Enabling authentication terminates the agent's streams, and the
    /// agent then reconnects with its password.
    /// </summary>
    async Task WaitUntilRootCanReadBackupsAsync()
    {
        var output = await Wait.ForAsync(
            async () => (await StoreAsync("show", "/c/b", "--at=4", "--user=root:root")).Output,
            shown => shown != ""
        );
        Assert.Equal("two\n", output);
    }

    async Task<Metadata> AuthenticateAsync(string name)
    {
        var request = new AuthenticateRequest { Name = name, Password = name };
        var users = new Auth.AuthClient(cluster[0].Channel);
        return new() { { "token", (await users.AuthenticateAsync(request, cancellationToken: Cancellation)).Token } };
    }

    string PasswordFile(string password)
    {
        var file = Path.Combine(directory.FullName, "password");
        File.WriteAllText(file, password);
        return file;
    }

    /// <summary>Writes revisions 2 to 7, compacts at revision 7, and then writes revision 8.</summary>
    async Task WriteAsync(AgentUnderTest agent)
    {
        await PutAsync("a", "one");
        await PutAsync("b", "two");
        await Keys.PutAsync(new() { Key = Text("/x") }, cancellationToken: Cancellation);
        // Wait until these writes are backed up, so that the first backup does not include the later writes.
        await agent.WaitForRevisionAsync(4, Cancellation);
        await PutAsync("a", "ONE");
        await Keys.DeleteRangeAsync(new() { Key = Text("/c/b") }, cancellationToken: Cancellation);
        await PutAsync("c", "three");
        await CompactAsync(agent);
        await PutAsync("d", "four");
    }

    /// <summary>Writes more data than fits in one request.</summary>
    async Task<long> PutManyAsync()
    {
        var revision = 0L;
        for (var i = 10; i < 40; i++)
        {
            var request = new PutRequest { Key = Text($"/c/{i}"), Value = Large };
            revision = (await Keys.PutAsync(request, cancellationToken: Cancellation)).Header.Revision;
        }
        return revision;
    }

    async Task DeleteManyAsync(AgentUnderTest agent)
    {
        await Keys.DeleteRangeAsync(
            new() { Key = Text("/c/"), RangeEnd = Text("/c0") },
            cancellationToken: Cancellation
        );
        await CompactAsync(agent);
    }

    async Task CompactAsync(AgentUnderTest agent)
    {
        var now = (await Keys.RangeAsync(new() { Key = Text("a") }, cancellationToken: Cancellation)).Header.Revision;
        await agent.WaitForRevisionAsync(now, Cancellation);
        await cluster[0].Channel.EraseHistoryAsync(now);
    }

    async Task PutAsync(string key, string value) =>
        await Keys.PutAsync(new() { Key = Text("/c/" + key), Value = Text(value) }, cancellationToken: Cancellation);

    async Task<string> DumpAsync() =>
        string.Join(
            ' ',
            (
                await Keys.RangeAsync(
                    new() { Key = Text("/c/"), RangeEnd = Text("/c0") },
                    cancellationToken: Cancellation
                )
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
