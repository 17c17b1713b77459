using System.Net;
using System.Net.Sockets;
using System.Text;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Runs the operator process on a real API server. The members' pods select a node that does not exist, so each cluster
/// quickly reaches a steady state.
/// </summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesProcessTests(ControlPlane plane)
{
    static readonly TimeSpan IdlePeriod = TimeSpan.FromSeconds(15);

    static StoreClusterSpec UnschedulableSpec =>
        new()
        {
            Replicas = 3,
            PodTemplate = new PodTemplateSpec
            {
                Spec = new V1PodSpec
                {
                    NodeSelector = new Dictionary<string, string> { ["kubernetes.io/hostname"] = "nowhere" },
                },
            },
        };

    [Fact]
    public async Task The_operator_creates_child_objects_writes_nothing_while_waiting_and_cleans_up()
    {
        await using var process = new OperatorProcess("one", plane.Namespace);
        var created = await plane.CreateAsync("orders", UnschedulableSpec);
        await Wait.UntilAsync(
            async () =>
                (await plane.ReadAsync("orders")).Status?.Blocked is [var only] && only.Reason == Reason.Bootstrapping,
            ControlPlane.Timeout,
            "the cluster is waiting for its first member"
        );
        await Wait.UntilAsync(IsIdleAsync, ControlPlane.Timeout, "no object changes anymore");

        Assert.Null((await plane.ReadAsync("orders")).Metadata.Finalizers);
        Assert.Null(
            await plane.Api.DeleteAsync<StoreCluster>(
                new ObjectKey(plane.Namespace, "orders"),
                created.Metadata.Uid,
                TestContext.Current.CancellationToken
            )
        );
        await Wait.UntilAsync(
            async () =>
                (await plane.VersionsAsync("orders")).All(version =>
                    version.StartsWith(nameof(V1PersistentVolumeClaim), StringComparison.Ordinal)
                ),
            ControlPlane.Timeout,
            "all child objects are garbage collected"
        );
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task Clients_that_never_read_their_metrics_responses_do_not_block_other_scrapers()
    {
        const int SlowClientCount = 50;
        var stop = TestContext.Current.CancellationToken;
        await using var process = new OperatorProcess("one", plane.Namespace);
        var page = new Uri($"http://127.0.0.1:{process.MetricsPort}/metrics");
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        await Wait.UntilAsync(
            async () =>
            {
                try
                {
                    return (await http.GetStringAsync(page, stop)).Length > 0;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            ControlPlane.Timeout,
            "the operator serves metrics"
        );

        var requests = Encoding.ASCII.GetBytes(
            string.Concat(Enumerable.Repeat("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", 200))
        );
        var slowClients = Enumerable
            .Range(0, SlowClientCount)
            .Select(_ => new TcpClient { ReceiveBufferSize = 2048 })
            .ToList();
        try
        {
            foreach (var client in slowClients)
            {
                await client.ConnectAsync(IPAddress.Loopback, process.MetricsPort, stop);
                await client.GetStream().WriteAsync(requests, stop);
            }

            for (var i = 0; i < 20; i++)
                Assert.Contains("controller_runtime", await http.GetStringAsync(page, stop), StringComparison.Ordinal);
        }
        finally
        {
            slowClients.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task A_pending_StoreBackup_reports_what_it_is_waiting_for()
    {
        await using var process = new OperatorProcess("one", plane.Namespace);
        var key = new ObjectKey(plane.Namespace, "now");
        var wanted = new StoreBackup
        {
            Metadata = new V1ObjectMeta { Name = key.Name, NamespaceProperty = key.Namespace },
            Spec = new StoreBackupSpec { ClusterRef = new() { Name = "none" } },
        };
        Assert.Null((await plane.Api.CreateAsync(wanted, TestContext.Current.CancellationToken)).Error);
        async Task<StoreBackupStatus?> StatusAsync() =>
            (await plane.Api.GetAsync<StoreBackup>(key, TestContext.Current.CancellationToken)).Value?.Status;
        await Wait.UntilAsync(
            async () =>
                await StatusAsync() is { Phase: StoreBackupStatus.Pending, Message: { } message }
                && message.Contains("StoreCluster none does not exist", StringComparison.Ordinal),
            ControlPlane.Timeout,
            "the StoreBackup is pending"
        );
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task A_StoreBackupSchedule_creates_StoreBackups_that_are_deleted_with_it()
    {
        await using var process = new OperatorProcess("one", plane.Namespace);
        await plane.CreateAsync("backed", Scenario.BackedUp(UnschedulableSpec with { Paused = true }, "backups"));
        var key = new ObjectKey(plane.Namespace, "minutely");
        var wanted = new StoreBackupSchedule
        {
            Metadata = new V1ObjectMeta { Name = key.Name, NamespaceProperty = key.Namespace },
            Spec = new StoreBackupScheduleSpec
            {
                ClusterRef = new() { Name = "backed" },
                Schedule = "0 2 * * *",
                TimeZone = "Europe/Lisbon",
                Immediate = true,
            },
        };
        var created = await plane.Api.CreateAsync(wanted, TestContext.Current.CancellationToken);
        Assert.Null(created.Error);
        async Task<StoreBackupScheduleStatus?> StatusAsync() =>
            (await plane.Api.GetAsync<StoreBackupSchedule>(key, TestContext.Current.CancellationToken)).Value?.Status;
        async Task<IReadOnlyList<StoreBackup>> OwnedBackupsAsync() =>
            [
                .. (
                    await plane.Api.ListAsync<StoreBackup>(
                        key.Namespace,
                        null,
                        null,
                        TestContext.Current.CancellationToken
                    )
                ).Value!.Items.Where(backup =>
                    backup.Metadata.OwnerReferences?.Any(owner => owner.Uid == created.Value!.Metadata.Uid) == true
                ),
            ];
        await Wait.UntilAsync(
            async () =>
                await StatusAsync() is { Active: [var active] }
                && (await OwnedBackupsAsync()).Select(backup => backup.Metadata.Name).SequenceEqual([active]),
            ControlPlane.Timeout,
            "the first StoreBackup is created"
        );
        Assert.Null(
            await plane.Api.DeleteAsync<StoreBackupSchedule>(
                key,
                created.Value!.Metadata.Uid,
                TestContext.Current.CancellationToken
            )
        );
        await Wait.UntilAsync(
            async () => await OwnedBackupsAsync() is [],
            ControlPlane.Timeout,
            "the StoreBackup is deleted with its schedule"
        );
    }

    [Fact]
    public async Task The_standby_operator_takes_over_when_the_leader_is_killed()
    {
        await using var one = new OperatorProcess("one", plane.Namespace);
        await Wait.UntilAsync(
            async () => await HolderAsync() == "one",
            ControlPlane.Timeout,
            "operator one is the leader"
        );
        await using var two = new OperatorProcess("two", plane.Namespace);
        await plane.CreateAsync("handed", UnschedulableSpec);
        await Wait.UntilAsync(
            async () => (await plane.ReadAsync("handed")).Status?.ClusterToken is not null,
            ControlPlane.Timeout,
            "operator one has reconciled the cluster"
        );
        Assert.Equal("one", await HolderAsync());

        one.Kill();
        await plane.PatchAsync(
            "handed",
            new { spec = new { services = new { client = new { annotations = new { updated = "true" } } } } }
        );
        await Wait.UntilAsync(
            async () => await HolderAsync() == "two",
            ControlPlane.Timeout,
            "operator two is the leader"
        );
        await Wait.UntilAsync(
            async () =>
                (await plane.Client.CoreV1.ListNamespacedServiceAsync(plane.Namespace)).Items.Any(service =>
                    service.Metadata.Name == "handed" && service.Metadata.Annotations?.ContainsKey("updated") == true
                ),
            ControlPlane.Timeout,
            "operator two has reconciled the cluster"
        );
    }

    async Task<bool> IsIdleAsync()
    {
        var before = await plane.VersionsAsync("orders");
        await Task.Delay(IdlePeriod, TestContext.Current.CancellationToken);
        return before.SequenceEqual(await plane.VersionsAsync("orders"));
    }

    async Task<string?> HolderAsync() =>
        (
            await plane.Api.GetAsync<V1Lease>(
                new ObjectKey(plane.Namespace, "store-operator"),
                TestContext.Current.CancellationToken
            )
        )
            .Value
            ?.Spec
            .HolderIdentity;
}
