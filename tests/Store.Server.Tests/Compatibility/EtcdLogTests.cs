using System.Text.Json;
using System.Text.RegularExpressions;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed partial class EtcdLogTests
{
    /// <summary>
    /// A documented reason that starts with this prefix indicates that the store logs the message only under certain
    /// conditions.
    /// </summary>
    const string ConditionalPrefix = "When ";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>
    /// Runs the scenario in which etcd's messages were recorded. Three members start, the leader is killed and
    /// restarted, and all members stop.
    /// </summary>
    [Fact]
    public async Task Every_etcd_log_message_is_either_logged_or_has_a_documented_reason()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        leader.Kill();
        await cluster.LeaderAsync(Token);
        leader.Start();
        await leader.WaitUntilReadyAsync(Token);
        foreach (var member in cluster.Members)
            Assert.Equal(0, await member.StopAsync());

        Compare("etcd-log.txt", Lines(cluster));
    }

    /// <summary>Scheduled jobs and alerts search for these messages.</summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Every_etcd_maintenance_and_failure_message_is_either_logged_or_has_a_documented_reason()
    {
        await using var cluster = await MaintenanceScenario.RunAsync(Product.Store, Token);
        Compare("etcd-log-jobs.txt", Lines(cluster));
    }

    /// <summary>
    /// Verifies that the lists of etcd's log messages are complete. The lists were generated from the output of this
    /// test.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task The_lists_contain_every_message_that_etcd_logs_in_the_same_scenario()
    {
        await using var cluster = await MaintenanceScenario.RunAsync(Product.Etcd, Token);
        var listed = EtcdNames
            .Read("etcd-log.txt")
            .Concat(EtcdNames.Read("etcd-log-jobs.txt"))
            .Select(line => Normalize(line.Name))
            .ToHashSet(StringComparer.Ordinal);
        var missing = Lines(cluster)
            .Select(line => Normalize(line.GetProperty("msg").GetString()!))
            // Ignore individual Raft messages and contested elections, because they vary from run to run.
            .Where(message => !message.Contains(" Msg", StringComparison.Ordinal))
            .Where(message => !message.Contains("cannot campaign", StringComparison.Ordinal))
            .Where(message => !message.Contains("changed leader", StringComparison.Ordinal))
            .Where(message => !listed.Contains(message))
            .Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal)
            .ToList();
        Assert.True(
            missing.Count == 0,
            $"etcd logs these messages, but they are missing from Surface/etcd-log.txt:\n{string.Join('\n', missing)}"
        );
    }

    [Fact]
    public async Task The_startup_log_reports_the_main_settings_and_a_misspelled_environment_variable()
    {
        await using var store = await MemberProcess.StartSingleWithAsync(
            [("ETCD_INITAL_CLUSTER", "a")],
            "--max-txn-ops=7"
        );
        var start = store
            .Log()
            .Split('\n')
            .Single(line => line.Contains("starting an etcd server", StringComparison.Ordinal));
        Assert.Contains("\"max-txn-ops\":7", start, StringComparison.Ordinal);
        Assert.Contains("\"heartbeat-interval\":\"100ms\"", start, StringComparison.Ordinal);
        Assert.Contains($"\"listen-client-urls\":[\"{store.ClientUrl}\"]", start, StringComparison.Ordinal);
        Assert.Contains(
            "\"msg\":\"unrecognized environment variable\",\"environment-variable\":\"ETCD_INITAL_CLUSTER\"",
            store.Log(),
            StringComparison.Ordinal
        );
    }

    static List<JsonElement> Lines(LoopbackCluster cluster) =>
        [
            .. cluster
                .Members.SelectMany(member => member.Log().Split('\n'))
                .Where(line => line.StartsWith('{') && line.EndsWith('}'))
                .Select(line => JsonElement.Parse(line)),
        ];

    void Compare(string list, List<JsonElement> lines)
    {
        Assert.All(lines, line => Assert.Matches(@"^[\w.]+/\w+$", line.GetProperty("caller").GetString()));
        var logged = lines
            .Select(line => Normalize(line.GetProperty("msg").GetString()!))
            .ToHashSet(StringComparer.Ordinal);
        var names = EtcdNames.Read(list).ToList();
        Assert.Equal(
            [],
            names.Where(n => n.Reason.Length == 0 && !logged.Contains(Normalize(n.Name))).Select(n => n.Name)
        );
        Assert.Equal(
            [],
            names
                .Where(n => n.Reason.Length > 0 && !n.Reason.StartsWith(ConditionalPrefix, StringComparison.Ordinal))
                .Where(n => logged.Contains(Normalize(n.Name)))
                .Select(n => n.Name)
        );
    }

    /// <summary>Replaces IDs, terms and member lists, which vary from run to run, with placeholders.</summary>
    static string Normalize(string message) => Number().Replace(Members().Replace(message.Trim(), "$1=()"), "ID");

    [GeneratedRegex(@"(voters|learners)=\([^)]*\)")]
    private static partial Regex Members();

    [GeneratedRegex(@"\b(ID|[0-9a-f]{15,16}|[0-9]+)\b")]
    private static partial Regex Number();
}
