using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State;
using Xunit;
using static Store.Server.Tests.GuardedStore;

namespace Store.Server.Tests;

/// <summary>Somebody has taken over a backup agent, and waits until root asks it for old values.</summary>
public sealed class RogueAgentTests : IAsyncLifetime
{
    GuardedStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>What was there before the last revision is known to backups alone.</summary>
    public async ValueTask InitializeAsync()
    {
        store = await GuardedStore.StartAsync();
        await store.Users.UserGrantRoleAsync(
            new() { User = "bob", Role = AuthView.Backup },
            store.Root,
            cancellationToken: Token
        );
        foreach (var key in new[] { "a1", "b1", "z1" })
            await store.PutAsync(key, store.Root);
        await store.Keys.CompactAsync(new() { Revision = 4, Physical = true }, store.Root, cancellationToken: Token);
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Theory]
    [InlineData("a1", "z1")]
    [InlineData("A1", "a1")]
    [InlineData("a2", "a1")]
    [InlineData("a1", "a1")]
    public async Task Answers_with_keys_that_nobody_has_asked_for(params string[] keys)
    {
        var content = new ContentResponse { At = new() { Revision = 2 } };
        content.Kvs.Add(keys.Select(key => Forged(key)));
        var answer = AnswerAsync(new AgentResponse { Content = content });
        var request = new RestoreRequest
        {
            Key = Text("a"),
            RangeEnd = Text("b"),
            To = new() { Revision = 2 },
        };
        var refused = await Assert.ThrowsAsync<RpcException>(() =>
            AskAsync(history => history.Restore(request, store.Root))
        );
        Assert.Contains(
            "the backup agent has answered something else",
            refused.Status.Detail,
            StringComparison.Ordinal
        );
        await answer;
        await AssertUnharmedAsync();
    }

    [Fact]
    public async Task Says_that_the_revision_to_undo_has_changed_keys_that_it_has_not()
    {
        var changes = new ChangesResponse { Since = new() { Revision = 1 } };
        // "z1" is as it was written in revision 4.
        changes.Changes.Add(
            new Change
            {
                Kind = ChangeKind.Changed,
                Key = Text("z1"),
                Before = Forged("z1"),
                After = new() { Key = Text("z1"), ModRevision = 4 },
            }
        );
        var answer = AnswerAsync(new AgentResponse { Changes = changes });
        await Assert.ThrowsAsync<RpcException>(() =>
            AskAsync(history => history.Revert(new() { Revision = 2 }, store.Root))
        );
        await answer;
        await AssertUnharmedAsync();
    }

    /// <summary>It has two calls open, and never answers.</summary>
    [Fact]
    public async Task Is_asked_one_thing_at_a_time_by_each_client()
    {
        await store.Users.UserGrantRoleAsync(
            new() { User = "alice", Role = AuthView.History },
            store.Root,
            cancellationToken: Token
        );
        // A user is known by the last login of a connection.
        using var agents = GrpcChannel.ForAddress(store.Process.Url);
        using var alices = GrpcChannel.ForAddress(store.Process.Url);
        var agent = new Backup.BackupClient(agents);
        List<Task<long>> asked = [NextAsync(), NextAsync()];
        for (var i = 0; i < 10; i++)
            _ = AskAsync(_ =>
                new HistoryService.HistoryServiceClient(alices).Revert(
                    new() { Revision = 2, DryRun = true },
                    store.Alice
                )
            );
        var first = await Task.WhenAny(asked);
        Assert.Equal(2, await first);
        asked.Remove(first);
        _ = AskAsync(history => history.Revert(new() { Revision = 3, DryRun = true }, store.Root));
        Assert.Equal(3, await asked[0]);

        async Task<long> NextAsync()
        {
            var call = agent.ServeQueries(store.Bob, cancellationToken: Token);
            Assert.True(await call.ResponseStream.MoveNext(Token));
            return call.ResponseStream.Current.Changes.Before.Revision - 1;
        }
    }

    /// <summary>Its calls are open since before.</summary>
    [Fact]
    public async Task Is_asked_nothing_any_more_once_its_role_was_taken()
    {
        var agent = new Backup.BackupClient(store.Channel);
        using var one = agent.ServeQueries(store.Bob, cancellationToken: Token);
        using var other = agent.ServeQueries(store.Bob, cancellationToken: Token);
        Task<bool>[] asked = [one.ResponseStream.MoveNext(Token), other.ResponseStream.MoveNext(Token)];
        var answered = AskAsync(history => history.Revert(new() { Revision = 2, DryRun = true }, store.Root));
        var isOne = await Task.WhenAny(asked) == asked[0];
        var first = isOne ? one : other;
        await first.RequestStream.WriteAsync(new() { Error = "not now" }, Token);
        await first.RequestStream.CompleteAsync();
        await Assert.ThrowsAsync<RpcException>(() => answered);

        await store.Users.UserRevokeRoleAsync(
            new() { Name = "bob", Role = AuthView.Backup },
            store.Root,
            cancellationToken: Token
        );
        using var call = new HistoryService.HistoryServiceClient(store.Channel).Revert(
            new() { Revision = 2, DryRun = true },
            store.Root,
            cancellationToken: Token
        );
        var refused = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
        Assert.Contains("no backup agent is connected", refused.Status.Detail, StringComparison.Ordinal);
        Assert.False(await IsAskedAsync(asked[isOne ? 1 : 0]));
    }

    [Fact]
    public Task Is_asked_nothing_by_who_may_read_no_key() =>
        DeniedAsync(async () =>
        {
            using var call = new HistoryService.HistoryServiceClient(store.Channel).Revert(
                new() { Revision = 2, DryRun = true },
                store.Bob,
                cancellationToken: Token
            );
            await call.ResponseStream.MoveNext(Token);
        });

    static async Task<bool> IsAskedAsync(Task<bool> question)
    {
        try
        {
            return await question;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    static KeyValue Forged(string key) =>
        new()
        {
            Key = Text(key),
            Value = Text("forged"),
            CreateRevision = 2,
            ModRevision = 2,
            Version = 1,
        };

    async Task AnswerAsync(AgentResponse piece)
    {
        var agent = new Backup.BackupClient(store.Channel).ServeQueries(store.Bob, cancellationToken: Token);
        Assert.True(await agent.ResponseStream.MoveNext(Token));
        await agent.RequestStream.WriteAsync(piece, Token);
        await agent.RequestStream.CompleteAsync();
    }

    async Task AskAsync(Func<HistoryService.HistoryServiceClient, AsyncServerStreamingCall<RestoreResponse>> ask)
    {
        while (true)
        {
            using var call = ask(new(store.Channel));
            try
            {
                while (await call.ResponseStream.MoveNext(Token)) { }
                return;
            }
            catch (RpcException e) when (e.Status.Detail.Contains("no backup agent", StringComparison.Ordinal))
            {
                // Its call has yet to arrive.
            }
        }
    }

    async Task AssertUnharmedAsync()
    {
        var all = await store.GetAsync("\0", store.Root, "\0");
        Assert.Equal(["a1", "b1", "z1"], all.Kvs.Select(one => one.Key.ToStringUtf8()));
        Assert.All(all.Kvs, one => Assert.Empty(one.Value));
    }
}
