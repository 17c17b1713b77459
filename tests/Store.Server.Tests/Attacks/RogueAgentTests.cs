using Grpc.Core;
using Grpc.Net.Client;
using Store.Api.Backups;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.State.Auth;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests a compromised backup agent that waits for the root user to request historical values.</summary>
[Tier2]
public sealed class RogueAgentTests : IAsyncLifetime
{
    AuthEnabledStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Starts a member and compacts its history, so that earlier revisions are available only from backups.
    /// </summary>
    public async ValueTask InitializeAsync()
    {
        store = await AuthEnabledStore.StartAsync();
        await store.Users.UserGrantRoleAsync(
            new() { User = "bob", Role = AuthView.Backup },
            store.Root,
            cancellationToken: Token
        );
        foreach (var key in new[] { "a1", "b1", "z1" })
            await store.PutAsync(key, store.Root);
        await store.Channel.EraseHistoryAsync(4, store.Root);
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Theory]
    [InlineData("a1", "z1")]
    [InlineData("A1", "a1")]
    [InlineData("a2", "a1")]
    [InlineData("a1", "a1")]
    public async Task An_agent_response_with_unrequested_unsorted_or_duplicate_keys_is_rejected(params string[] keys)
    {
        var content = new ContentResponse { At = new() { Revision = 2 } };
        content.Kvs.Add(keys.Select(key => Forged(key)));
        var response = RespondAsync(new AgentResponse { Content = content });
        var request = new RestoreRequest
        {
            Key = Text("a"),
            RangeEnd = Text("b"),
            To = new() { Revision = 2 },
        };
        var rejected = await Assert.ThrowsAsync<RpcException>(() =>
            QueryAsync(history => history.Restore(request, store.Root))
        );
        Assert.Contains(AgentErrors.InvalidResponse.Status.Detail, rejected.Status.Detail, StringComparison.Ordinal);
        await response;
        await AssertKeysUnchangedAsync();
    }

    [Fact]
    public async Task An_agent_response_with_changes_from_a_different_revision_is_rejected()
    {
        var changes = new ChangesResponse { Since = new() { Revision = 1 } };
        // "z1" is unchanged since it was written in revision 4.
        changes.Changes.Add(
            new Change
            {
                Kind = ChangeKind.Changed,
                Key = Text("z1"),
                Before = Forged("z1"),
                After = new() { Key = Text("z1"), ModRevision = 4 },
            }
        );
        var response = RespondAsync(new AgentResponse { Changes = changes });
        await Assert.ThrowsAsync<RpcException>(() =>
            QueryAsync(history => history.Revert(new() { Revision = 2 }, store.Root))
        );
        await response;
        await AssertKeysUnchangedAsync();
    }

    /// <summary>The agent keeps two streams open but never responds to a query on either stream.</summary>
    [Fact]
    public async Task Each_client_has_at_most_one_outstanding_query_to_the_agent()
    {
        await store.Users.UserGrantRoleAsync(
            new() { User = "alice", Role = AuthView.History },
            store.Root,
            cancellationToken: Token
        );
        // A connection is attributed to the user that last authenticated on it, so each user gets its own channel.
        using var agentChannel = GrpcChannel.ForAddress(store.Process.ClientUrl);
        using var aliceChannel = GrpcChannel.ForAddress(store.Process.ClientUrl);
        var agent = new Protocol.Backup.Backup.BackupClient(agentChannel);
        List<Task<long>> queries = [NextAsync(), NextAsync()];
        for (var i = 0; i < 10; i++)
            _ = QueryAsync(_ =>
                new HistoryService.HistoryServiceClient(aliceChannel).Revert(
                    new() { Revision = 2, DryRun = true },
                    store.Alice
                )
            );
        var first = await Task.WhenAny(queries);
        Assert.Equal(2, await first);
        queries.Remove(first);
        _ = QueryAsync(history => history.Revert(new() { Revision = 3, DryRun = true }, store.Root));
        Assert.Equal(3, await queries[0]);

        async Task<long> NextAsync()
        {
            var call = agent.ServeQueries(store.Bob, cancellationToken: Token);
            Assert.True(await call.ResponseStream.MoveNext(Token));
            return call.ResponseStream.Current.Changes.Before.Revision - 1;
        }
    }

    /// <summary>The agent opened its calls before the role was revoked.</summary>
    [Fact]
    public async Task An_agent_receives_no_queries_after_its_role_is_revoked()
    {
        var agent = new Protocol.Backup.Backup.BackupClient(store.Channel);
        using var one = agent.ServeQueries(store.Bob, cancellationToken: Token);
        using var other = agent.ServeQueries(store.Bob, cancellationToken: Token);
        Task<bool>[] queries = [one.ResponseStream.MoveNext(Token), other.ResponseStream.MoveNext(Token)];
        var revert = QueryAsync(history => history.Revert(new() { Revision = 2, DryRun = true }, store.Root));
        var isOne = await Task.WhenAny(queries) == queries[0];
        var first = isOne ? one : other;
        await first.RequestStream.WriteAsync(new() { Error = "not now" }, Token);
        await first.RequestStream.CompleteAsync();
        await Assert.ThrowsAsync<RpcException>(() => revert);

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
        var rejected = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
        Assert.Contains(AgentErrors.NoAgent.Status.Detail, rejected.Status.Detail, StringComparison.Ordinal);
        Assert.False(await ReceivedQueryAsync(queries[isOne ? 1 : 0]));
    }

    [Fact]
    public Task A_user_who_cannot_read_any_key_cannot_query_the_agent() =>
        AssertDeniedAsync(async () =>
        {
            using var call = new HistoryService.HistoryServiceClient(store.Channel).Revert(
                new() { Revision = 2, DryRun = true },
                store.Bob,
                cancellationToken: Token
            );
            await call.ResponseStream.MoveNext(Token);
        });

    static async Task<bool> ReceivedQueryAsync(Task<bool> query)
    {
        try
        {
            return await query;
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

    async Task RespondAsync(AgentResponse response)
    {
        var agent = new Protocol.Backup.Backup.BackupClient(store.Channel).ServeQueries(
            store.Bob,
            cancellationToken: Token
        );
        Assert.True(await agent.ResponseStream.MoveNext(Token));
        await agent.RequestStream.WriteAsync(response, Token);
        await agent.RequestStream.CompleteAsync();
    }

    async Task QueryAsync(Func<HistoryService.HistoryServiceClient, AsyncServerStreamingCall<RestoreResponse>> query)
    {
        while (true)
        {
            using var call = query(new(store.Channel));
            try
            {
                while (await call.ResponseStream.MoveNext(Token)) { }
                return;
            }
            catch (RpcException e) when (e.Status.Detail.Contains("no backup agent", StringComparison.Ordinal))
            {
                // The agent's call has not reached the member yet, so retry.
            }
        }
    }

    async Task AssertKeysUnchangedAsync()
    {
        var all = await store.GetAsync("\0", store.Root, "\0");
        Assert.Equal(["a1", "b1", "z1"], all.Kvs.Select(one => one.Key.ToStringUtf8()));
        Assert.All(all.Kvs, one => Assert.Empty(one.Value));
    }
}
