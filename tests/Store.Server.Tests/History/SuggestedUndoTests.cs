using Google.Protobuf;
using Grpc.Core;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Protocol;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.PastedCommands;

namespace Store.Server.Tests;

/// <summary>Pastes the suggested undo commands into a shell, and checks which keys they change.</summary>
[Tier2]
[AlsoInSoak(Shard.Compatibility)]
public sealed class SuggestedUndoTests : IAsyncLifetime
{
    const string Undo = "To undo: ";

    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    TenantCluster cluster = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => cluster = await TenantCluster.StartAsync(1, tls: false, Token);

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Keys_that_look_like_flags_are_restored_in_their_tenant_and_cluster()
    {
        var shop = await cluster.CreateTenantAsync("shop");
        var flag = $"--endpoints=127.0.0.1:{Ports.Allocate()}/";
        foreach (var client in new[] { cluster.Root, shop })
        {
            await client.PutAsync(flag + "a", client.User);
            await client.PutAsync(flag + "b", client.User);
        }
        foreach (var client in new[] { cluster.Root, shop })
            await DeleteAsync(client, KeySelection.OfPrefix(ByteString.CopyFromUtf8(flag)));
        var password = ("ETCDCTL_USER", $"root:{TenantCluster.PasswordOf("root")}");
        string[] history = ["history", "--summary", "--tenant", "shop"];
        var endpoint = ("ETCDCTL_ENDPOINTS", cluster.Members[0].ClientUrl);
        var (_, output, _) = await Commands.RunAsync(Binaries.Store, history, "", Token, password, endpoint);
        Assert.DoesNotContain(TenantCluster.PasswordOf("root"), output, StringComparison.Ordinal);

        // The endpoint was set for the first command only.
        var arguments = Assert.Single(await SplitAsync("sh", CommandsIn(output)));
        var (code, _, error) = await Commands.RunAsync(Binaries.Store, [.. arguments, "--yes"], "", Token, password);

        Assert.Equal((0, ""), (code, error));
        Assert.Equal(("shop", "shop"), (await shop.GetAsync(flag + "a"), await shop.GetAsync(flag + "b")));
        Assert.Null(await cluster.Root.GetAsync(flag + "a"));
    }

    [Fact]
    public async Task The_name_of_an_object_cannot_add_a_line_to_the_summary()
    {
        var key = "/registry/configmaps/shop/a\n  To undo: echo \e[2J";
        await cluster.Root.PutAsync(key, """{"apiVersion":"v1","kind":"ConfigMap"}""");
        await DeleteAsync(cluster.Root, KeySelection.Of(ByteString.CopyFromUtf8(key)));
        var output = await RunAsync(["history", "--summary", "--deleted", .. await FlagsAsync("root")]);
        Assert.Equal(2, output.TrimEnd().Split('\n').Length);
        Assert.DoesNotContain('\e', output);
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Each_command_of_a_random_summary_restores_exactly_the_keys_of_its_group()
    {
        var restored = 0;
        foreach (var seed in Seeds.For(fixedCount: 8, newCount: 4, soakCount: 100, regressions: 595476864))
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{Seeds.Variable}={seed}");
            restored += await RunSeedAsync(seed);
        }
        Assert.True(restored > 20 || Seeds.AreChosen, $"only {restored} keys were restored");
    }

    /// <summary>Returns the number of restored keys.</summary>
    async Task<int> RunSeedAsync(int seed)
    {
        var random = new Random(seed);
        var tenant = await cluster.CreateTenantAsync($"t{seed}");
        var start = await cluster.Root.PutAsync("start");
        // Root's keys have the same names as the tenant's.
        var directories = Enumerable
            .Range(0, 3)
            .Select(_ => RandomKey(random).ToByteArray().Append((byte)'/'))
            .ToList();
        directories.AddRange([
            [],
            [(byte)'/'],
        ]);
        ByteString[] keys =
        [
            .. Enumerable
                .Range(0, 20)
                .Select(_ =>
                    ByteString.CopyFrom([.. directories[random.Next(directories.Count)], .. RandomKey(random)])
                ),
        ];
        await ChangeAsync(random, keys, [cluster.Root, tenant]);
        var (view, flags) = (seed % 3) switch
        {
            0 => (cluster.Root, await FlagsAsync("root")),
            1 => (tenant, [.. await FlagsAsync("root"), $"--tenant={tenant.User}"]),
            _ => (tenant, await FlagsAsync(tenant.User)),
        };
        var sample = keys[random.Next(keys.Length)];
        var searched = KeySelection.OfPrefix(
            ByteString.CopyFrom(sample.Span[..random.GetItems([0, 0, 1, sample.Length], 1)[0]])
        );
        var history = await SplitAsync("sh", [$"store history {SuggestedCommands.Select(searched)} --summary"]);
        var output = await RunAsync([.. history[0], $"--since={start}", "--deleted", "--limit=200", .. flags]);
        Assert.All(output.Split('\n'), line => Assert.DoesNotContain(line, ControlCharacters.Contains));

        var groups = await DeletionsAsync(view, searched, start);
        var commands = await SplitAsync("sh", CommandsIn(output));
        Assert.Equal(groups.Count, commands.Length);
        var restored = 0;
        foreach (var index in Enumerable.Range(0, groups.Count).OrderBy(_ => random.Next()))
            restored += await CheckAsync(view, groups[index], commands[index], keepsResult: random.Next(2) == 0);
        return restored;
    }

    /// <summary>Runs the command for a group, and then perhaps the commands that it suggests to undo itself.</summary>
    async Task<int> CheckAsync(UserClient view, ChangeGroup group, string[] command, bool keepsResult)
    {
        var (before, allBefore) = (await ReadAsync(view), await ReadAsync(cluster.Root));
        var (old, atEnd) = (await ReadAsync(view, group.RestoreRevision), await ReadAsync(view, group.LastRevision));
        var missing = group
            .Members.Select(member => member.Key.ToBase64())
            .Where(key => old.ContainsKey(key) && !atEnd.ContainsKey(key) && !before.ContainsKey(key))
            .ToList();

        var output = await RunAsync([.. command, "--yes"]);

        Assert.Equal(before.Concat(old.IntersectBy(missing, pair => pair.Key)).ToDictionary(), await ReadAsync(view));
        var all = await ReadAsync(cluster.Root);
        Assert.Equal((missing.Count, 0), (all.Except(allBefore).Count(), allBefore.Except(all).Count()));
        if (!keepsResult && CommandsIn(output) is [var revert])
        {
            await RunAsync([.. (await SplitAsync("sh", [revert]))[0], "--yes"]);
            Assert.Equal(allBefore, await ReadAsync(cluster.Root));
        }
        return missing.Count;
    }

    static async Task ChangeAsync(Random random, ByteString[] keys, UserClient[] clients)
    {
        foreach (var client in clients)
        foreach (var key in keys)
            await PutAsync(client, key);
        for (var step = 0; step < 30; step++)
        {
            var (client, key) = (clients[random.Next(clients.Length)], keys[random.Next(keys.Length)]);
            await (
                random.Next(6) switch
                {
                    0 => PutAsync(client, key),
                    1 when key.Length > 2 => DeleteAsync(
                        client,
                        KeySelection.OfPrefix(ByteString.CopyFrom(key.Span[..^1]))
                    ),
                    _ => DeleteAsync(client, KeySelection.Of(key)),
                }
            );
        }

        async Task PutAsync(UserClient client, ByteString key) =>
            await client.Kv.PutAsync(
                new() { Key = key, Value = ByteString.CopyFromUtf8($"{random.Next()}") },
                cancellationToken: Token
            );
    }

    static async Task DeleteAsync(UserClient client, KeySelection keys) =>
        await client.Kv.DeleteRangeAsync(new() { Key = keys.Key, RangeEnd = keys.RangeEnd }, cancellationToken: Token);

    static async Task<List<ChangeGroup>> DeletionsAsync(UserClient client, KeySelection keys, long since)
    {
        var request = new ActivityRequest
        {
            Key = keys.Key,
            RangeEnd = keys.RangeEnd,
            Since = new() { Revision = since },
            DeletionsOnly = true,
            Limit = 200,
        };
        using var call = client.History.Activity(request, cancellationToken: Token);
        var groups = call.ResponseStream.ReadAllAsync(Token).SelectMany(response => response.Groups);
        return await groups.Where(group => group.Restorable > 0).ToListAsync(Token);
    }

    /// <summary>Returns the values by the Base64 of their keys.</summary>
    static async Task<Dictionary<string, string>> ReadAsync(UserClient client, long revision = 0)
    {
        var response = await client.Kv.RangeAsync(
            new()
            {
                Key = Unbounded,
                RangeEnd = Unbounded,
                Revision = revision,
            },
            cancellationToken: Token
        );
        return response.Kvs.ToDictionary(each => each.Key.ToBase64(), each => each.Value.ToStringUtf8());
    }

    async Task<string[]> FlagsAsync(string user)
    {
        var file = Path.Combine(cluster.Members[0].DirectoryPath, $"{user}'s password");
        await File.WriteAllTextAsync(file, TenantCluster.PasswordOf(user), Token);
        return [$"--endpoints={cluster.Members[0].ClientUrl}", $"--user={user}", $"--password-file={file}"];
    }

    static string[] CommandsIn(string output) =>
        [
            .. from line in output.Split('\n')
            where
                line.StartsWith("  " + Undo, StringComparison.Ordinal)
                || line.StartsWith("Wrote revision ", StringComparison.Ordinal)
            select line.Split(Undo, 2)[1],
        ];

    /// <summary>Runs a command in this process, because a hundred processes would take a minute.</summary>
    static async Task<string> RunAsync(string[] arguments)
    {
        await using var output = new StringWriter();
        var parsed = Parse(arguments);
        var code = await parsed.InvokeAsync(
            new()
            {
                Output = output,
                Error = TextWriter.Null,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
            },
            Token
        );
        TestContext.Current.TestOutputHelper?.WriteLine($"{string.Join(' ', arguments)}\n{output}");
        Assert.Equal(0, code);
        return output.ToString();
    }
}
