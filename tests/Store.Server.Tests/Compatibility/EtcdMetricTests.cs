using System.Text.RegularExpressions;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

[Tier2]
public sealed partial class EtcdMetricTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_etcd_metric_has_the_same_name_type_and_labels_or_a_documented_reason_for_its_absence()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var leader = await cluster.LeaderAsync(Token);
        using var http = new HttpClient();
        // Peer round-trip times are measured every second, and the cluster version is set only after all members have
        // published their versions.
        var text = await Wait.ForAsync(
            () => http.GetStringAsync(leader.ClientUrl + "/metrics", Token),
            scraped =>
                scraped.Contains("etcd_network_peer_round_trip_time_seconds_count{", StringComparison.Ordinal)
                && scraped.Contains("etcd_cluster_version{", StringComparison.Ordinal)
        );

        var types = TypeLine()
            .Matches(text)
            .ToDictionary(m => m.Groups[1].Value, m => m.Groups[2].Value, StringComparer.Ordinal);
        foreach (var (line, reason) in EtcdNames.Read("etcd-metrics.txt"))
        {
            var parts = line.Split(' ');
            if (reason.Length > 0)
            {
                Assert.False(
                    types.ContainsKey(parts[0]),
                    $"{parts[0]} is exported; remove its reason from etcd-metrics.txt"
                );
                continue;
            }
            Assert.Equal((parts[0], parts[1]), (parts[0], types.GetValueOrDefault(parts[0], "missing")));
            var suffix = parts[1] == "histogram" ? "_count" : "";
            var series = Regex.Match(text, $@"^{parts[0]}{suffix}(\{{.*\}})? \S+$", RegexOptions.Multiline);
            Assert.True(series.Success, $"{parts[0]} has no series");
            var labels = Label().Matches(series.Groups[1].Value).Select(label => label.Groups[1].Value);
            Assert.Equal((parts[0], string.Join(' ', parts[2..])), (parts[0], string.Join(' ', labels)));
        }
    }

    [Fact]
    public async Task Series_have_the_same_labels_as_in_etcd_and_error_counters_start_at_zero()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.ClientUrl);
        var kv = new KV.KVClient(channel);
        for (var i = 0; i < 2; i++)
            await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8("a") }, cancellationToken: Token);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(async () =>
            await new Cluster.ClusterClient(channel).MemberPromoteAsync(new() { ID = 1 }, cancellationToken: Token)
        );
        using var http = new HttpClient();
        var lines = (await http.GetStringAsync(store.ClientUrl + "/metrics", Token)).Split('\n');
        Assert.Contains("etcd_mvcc_put_total 2", lines);
        Assert.Contains("etcd_debugging_mvcc_range_total 0", lines);
        Assert.Contains("etcd_server_learner_promote_failures{Reason=\"etcdserver: member not found\"} 1", lines);
        Assert.Contains(lines, line =>
            line.StartsWith(
                "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"true\",version=\"v3\"} ",
                StringComparison.Ordinal
            )
        );
        Assert.Contains(
            "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\","
                + "grpc_type=\"unary\"} 2",
            lines
        );
        Assert.Contains(
            "grpc_server_handled_total{grpc_code=\"Unavailable\","
                + "grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 0",
            lines
        );
    }

    [Fact]
    public async Task The_series_of_a_disarmed_alarm_remains_with_the_value_zero_as_in_etcd()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.ClientUrl);
        using var http = new HttpClient();
        async Task<string[]> SeriesAsync(AlarmRequest.Types.AlarmAction action)
        {
            await new Maintenance.MaintenanceClient(channel).AlarmAsync(
                new()
                {
                    Action = action,
                    MemberID = 10,
                    Alarm = AlarmType.Corrupt,
                },
                cancellationToken: Token
            );
            var lines = (await http.GetStringAsync(store.ClientUrl + "/metrics", Token)).Split('\n');
            return [.. lines.Where(line => line.StartsWith("etcd_debugging_server_alarms", StringComparison.Ordinal))];
        }

        const string series = "etcd_debugging_server_alarms{alarm_type=\"CORRUPT\",server_id=\"a\"}";
        Assert.Empty(await SeriesAsync(AlarmRequest.Types.AlarmAction.Get));
        Assert.Equal([series + " 1"], await SeriesAsync(AlarmRequest.Types.AlarmAction.Activate));
        Assert.Equal([series + " 0"], await SeriesAsync(AlarmRequest.Types.AlarmAction.Deactivate));
    }

    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Both_database_sizes_shrink_after_deletion_compaction_and_defragmentation()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.ClientUrl);
        var (kv, maintenance) = (new KV.KVClient(channel), new Maintenance.MaintenanceClient(channel));
        var random = new Random(1);
        var value = new byte[1 << 20];
        for (var i = 0; i < 20; i++)
        {
            random.NextBytes(value);
            await kv.PutAsync(
                new() { Key = ByteString.CopyFromUtf8($"k{i}"), Value = ByteString.CopyFrom(value) },
                cancellationToken: Token
            );
        }
        var full = await maintenance.StatusAsync(new(), cancellationToken: Token);
        var deleted = await kv.DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l") },
            cancellationToken: Token
        );
        await kv.CompactAsync(new() { Revision = deleted.Header.Revision, Physical = true }, cancellationToken: Token);
        await maintenance.DefragmentAsync(new(), cancellationToken: Token);
        var empty = await maintenance.StatusAsync(new(), cancellationToken: Token);
        Assert.InRange(empty.DbSize, 0, full.DbSize / 4);
        Assert.InRange(empty.DbSizeInUse, 0, full.DbSizeInUse / 4);
    }

    /// <summary>
    /// As in etcd, these metrics are updated when entries are applied. Counting client requests would miss leases that
    /// are revoked because they expired.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Every_member_counts_all_leases_and_the_bytes_of_all_puts()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, Token);
        var (kv, key) = (new KV.KVClient(cluster[0].Channel), ByteString.CopyFromUtf8("key"));
        for (var i = 0; i < 2; i++)
            await kv.PutAsync(new() { Key = key, Value = ByteString.CopyFromUtf8("value") }, cancellationToken: Token);
        await kv.DeleteRangeAsync(new() { Key = key }, cancellationToken: Token);
        await new Lease.LeaseClient(cluster[0].Channel).LeaseGrantAsync(new() { TTL = 1 }, cancellationToken: Token);
        using var http = new HttpClient();
        foreach (var member in cluster.Members)
        {
            var lines = await Wait.ForAsync(
                async () => (await http.GetStringAsync(member.ClientUrl + "/metrics", Token)).Split('\n'),
                scraped => scraped.Contains("etcd_debugging_lease_revoked_total 1"),
                TimeSpan.FromSeconds(30)
            );
            Assert.Contains("etcd_debugging_lease_revoked_total 1", lines);
            Assert.Contains("etcd_debugging_lease_granted_total 1", lines);
            Assert.Contains("etcd_debugging_lease_ttl_total_count 1", lines);
            Assert.Contains("etcd_debugging_mvcc_total_put_size_in_bytes 16", lines);
        }
    }

    [Fact]
    public async Task Client_traffic_metrics_include_streaming_calls()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(store.ClientUrl);
        using var http = new HttpClient();
        async Task<long> BytesAsync(string direction)
        {
            var name = $"etcd_network_client_grpc_{direction}_bytes_total ";
            var lines = (await http.GetStringAsync(store.ClientUrl + "/metrics", Token)).Split('\n');
            return long.Parse(lines.Single(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..]);
        }

        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var key = ByteString.CopyFrom(new byte[10_000]);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key } }, Token);
        Assert.True(await watch.ResponseStream.MoveNext(Token));
        Assert.InRange(await BytesAsync("received"), key.Length, 2 * key.Length);

        using var snapshot = new Maintenance.MaintenanceClient(channel).Snapshot(new(), cancellationToken: Token);
        var size = 0L;
        while (await snapshot.ResponseStream.MoveNext(Token))
            size += snapshot.ResponseStream.Current.Blob.Length;
        Assert.InRange(await BytesAsync("sent"), size, 2 * size);
    }

    [GeneratedRegex(@"^# TYPE (\S+) (\S+)$", RegexOptions.Multiline)]
    private static partial Regex TypeLine();

    [GeneratedRegex("([a-zA-Z_]+)=\"")]
    private static partial Regex Label();
}
