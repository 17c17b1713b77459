using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Runs a PostgreSQL primary and replica under Patroni, which uses the store for leader election.</summary>
[Soak(Shard.Compatibility)]
public sealed class PatroniTests(ITestOutputHelper output)
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Patroni_switches_over_and_survives_the_loss_of_the_store_leader_and_of_the_primary()
    {
        await using var store = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        await using var first = await PatroniServer.StartAsync("one", store);
        await WaitForRoleAsync(first, "leader");
        await using var second = await PatroniServer.StartAsync("two", store);
        await WaitForRoleAsync(second, "sync_standby");
        await first.QueryAsync("create table kept (n int)");
        await first.QueryAsync("insert into kept values (1)");

        await first.SwitchOverAsync(second);
        await WaitForRoleAsync(second, "leader");
        await WaitForRoleAsync(first, "sync_standby");
        await second.QueryAsync("insert into kept values (2)");

        // Killing the store's leader must not affect the PostgreSQL primary.
        var leader = await store.LeaderAsync(Token);
        leader.Kill();
        await second.QueryAsync("insert into kept values (3)");
        await Task.Delay(PatroniServer.TimeToLive, Token);
        Assert.Equal("leader", await second.RoleAsync());
        await second.QueryAsync("insert into kept values (4)");
        leader.Start();

        second.Kill();
        await WaitForRoleAsync(first, "leader");
        await first.QueryAsync("insert into kept values (5)");
        Assert.Equal("1 2 3 4 5", await first.QueryAsync("select string_agg(n::text, ' ' order by n) from kept"));
    }

    async Task WaitForRoleAsync(PatroniServer server, string expectedRole)
    {
        var clock = Stopwatch.StartNew();
        // Patroni reports a server as the leader while PostgreSQL is still in recovery and does not accept writes yet.
        await Wait.UntilAsync(
            async () =>
                await server.RoleAsync() == expectedRole
                && (expectedRole != "leader" || await server.QueryAsync("select pg_is_in_recovery()") == "f")
                    ? null
                    : server.Log,
            description: $"{server.Name} is the {expectedRole}"
        );
        output.WriteLine($"{server.Name} became {expectedRole} after {clock.Elapsed.TotalSeconds:0.0} s");
    }
}

/// <summary>
/// Runs one Patroni instance and its PostgreSQL server as the user <c>postgres</c>, because PostgreSQL does not run as
/// root.
/// </summary>
sealed class PatroniServer : IAsyncDisposable
{
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(20);

    static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(10) };

    readonly string directory = Directory.CreateTempSubdirectory("patroni-").FullName;
    readonly int rest = Ports.Allocate(),
        port = Ports.Allocate();
    Process? process;

    PatroniServer(string name) => Name = name;

    public string Name { get; }

    public string Log => File.Exists($"{directory}/log") ? File.ReadAllText($"{directory}/log") : "";

    Uri Api => new($"http://127.0.0.1:{rest}/");

    public static async Task<PatroniServer> StartAsync(string name, LoopbackCluster store)
    {
        Prerequisite.RequireRoot("Running PostgreSQL");
        var programs = Directory.GetDirectories("/usr/lib/postgresql").Order(StringComparer.Ordinal).Last();
        var server = new PatroniServer(name);
        await File.WriteAllTextAsync(
            $"{server.directory}/patroni.yml",
            server.Settings($"{programs}/bin", store.Members.Select(member => member.Endpoint))
        );
        (
            await Shell.RunAsync("chown", ["-R", "postgres", server.directory], null, TimeSpan.FromSeconds(10))
        ).Succeeded();
        server.process = Shell.Start(
            new(
                "runuser",
                ["-u", "postgres", "--", "sh", "-c", $"cd {server.directory} && exec patroni patroni.yml >log 2>&1"]
            )
        );
        return server;
    }

    string Settings(string programs, IEnumerable<string> endpoints) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            scope: shop
            name: {{Name}}
            restapi: {listen: "127.0.0.1:{{rest}}", connect_address: "127.0.0.1:{{rest}}"}
            etcd3: {hosts: [{{string.Join(", ", endpoints.Select(one => $"\"{one}\""))}}]}
            bootstrap:
              dcs: {ttl: {{TimeToLive.TotalSeconds}}, loop_wait: 1, retry_timeout: 9, synchronous_mode: true}
              initdb: [encoding: UTF8, no-sync]
              pg_hba: ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"]
            postgresql:
              listen: "127.0.0.1:{{port}}"
              connect_address: "127.0.0.1:{{port}}"
              data_dir: {{directory}}/data
              bin_dir: {{programs}}
              pgpass: {{directory}}/pgpass
              authentication: {superuser: {username: postgres}, replication: {username: replicator} }
              parameters: {unix_socket_directories: "{{directory}}", fsync: "off", shared_buffers: 16MB}
            """
        );

    /// <summary>
    /// Returns the server's role in Patroni's member list, or an empty string if Patroni does not respond.
    /// </summary>
    public async Task<string> RoleAsync()
    {
        try
        {
            var cluster = await Http.GetFromJsonAsync<JsonElement>(new Uri(Api, "cluster"));
            return cluster
                .GetProperty("members")
                .EnumerateArray()
                .Where(member =>
                    member.GetProperty("name").GetString() == Name
                    && member.GetProperty("state").GetString() is "running" or "streaming"
                )
                .Select(member => member.GetProperty("role").GetString())
                .FirstOrDefault()
                ?? "";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return "";
        }
    }

    public async Task SwitchOverAsync(PatroniServer successor)
    {
        // Patroni requires a Content-Length header.
        using var request = new StringContent($$"""{"leader": "{{Name}}", "candidate": "{{successor.Name}}"}""");
        using var response = await Http.PostAsync(new Uri(Api, "switchover"), request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<string> QueryAsync(string sql) =>
        (
            await Shell.RunAsync(
                "psql",
                [$"postgresql://postgres@127.0.0.1:{port}/postgres", "-At", "-c", sql],
                null,
                TimeSpan.FromSeconds(30)
            )
        )
            .Succeeded()
            .Output.Trim();

    /// <summary>Kills Patroni and PostgreSQL together to simulate a host failure.</summary>
    public void Kill()
    {
        var server = $"{directory}/data/postmaster.pid";
        if (process is null)
            return;
        process.Kill(entireProcessTree: true);
        process.Dispose();
        process = null;
        // PostgreSQL has detached from Patroni's process tree, so it must be killed separately.
        if (File.Exists(server) && int.TryParse(File.ReadLines(server).First(), out var id))
            Shell.Run("kill", "-KILL", id.ToString(CultureInfo.InvariantCulture));
    }

    public ValueTask DisposeAsync()
    {
        Kill();
        Directory.Delete(directory, recursive: true);
        return ValueTask.CompletedTask;
    }
}
