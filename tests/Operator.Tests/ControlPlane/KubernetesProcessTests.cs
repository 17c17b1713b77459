using System.Net;
using System.Net.Sockets;
using System.Text;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>The operator's own process on a real API server. Its members' pods are wanted on a node that does not
/// exist, so all stands still soon.</summary>
[Collection<ControlPlaneTests>]
public sealed class KubernetesProcessTests(ControlPlane plane)
{
    static readonly TimeSpan Rest = TimeSpan.FromSeconds(15);

    static StoreClusterSpec Homeless =>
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
    public async Task It_makes_its_objects_writes_nothing_while_it_waits_and_leaves_nothing_behind()
    {
        plane.Require();
        await using var process = new OperatorProcess("one", plane.Namespace);
        var made = await plane.CreateAsync("orders", Homeless);
        await ControlPlane.UntilAsync("the seed is waited for", async () =>
            (await plane.ReadAsync("orders")).Status?.Blocked is [var only] && only.Reason == Reason.Bootstrapping
        );
        await ControlPlane.UntilAsync("nothing changes any more", IsAtRestAsync);

        Assert.Null((await plane.ReadAsync("orders")).Metadata.Finalizers);
        Assert.Null(
            await plane.Api.DeleteAsync<StoreCluster>(
                new ObjectKey(plane.Namespace, "orders"),
                made.Metadata.Uid,
                TestContext.Current.CancellationToken
            )
        );
        await ControlPlane.UntilAsync("everything that it owned is collected", async () =>
            (await plane.VersionsAsync("orders")).All(version =>
                version.StartsWith(nameof(V1PersistentVolumeClaim), StringComparison.Ordinal)
            )
        );
    }

    [Fact]
    public async Task Whoever_asks_for_its_metrics_and_takes_none_keeps_nobody_else_from_them()
    {
        const int Greedy = 50;
        var stop = TestContext.Current.CancellationToken;
        plane.Require();
        await using var process = new OperatorProcess("one", plane.Namespace);
        var page = new Uri($"http://127.0.0.1:{process.MetricsPort}/metrics");
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(10) };
        await ControlPlane.UntilAsync("it has metrics", async () =>
        {
            try
            {
                return (await http.GetStringAsync(page, stop)).Length > 0;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        });

        var asked = Encoding.ASCII.GetBytes(
            string.Concat(Enumerable.Repeat("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n", 200))
        );
        var greedy = Enumerable.Range(0, Greedy).Select(_ => new TcpClient { ReceiveBufferSize = 2048 }).ToList();
        try
        {
            foreach (var client in greedy)
            {
                await client.ConnectAsync(IPAddress.Loopback, process.MetricsPort, stop);
                await client.GetStream().WriteAsync(asked, stop);
            }

            for (var i = 0; i < 20; i++)
                Assert.Contains("controller_runtime", await http.GetStringAsync(page, stop), StringComparison.Ordinal);
        }
        finally
        {
            greedy.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    public async Task A_StoreBackup_says_what_it_waits_for()
    {
        plane.Require();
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
        await ControlPlane.UntilAsync("it waits", async () =>
            await StatusAsync()
                is { Phase: StoreBackupStatus.Pending, Message: "there is no StoreCluster none in this namespace" }
        );
    }

    [Fact]
    public async Task A_StoreBackupSchedule_makes_StoreBackups_that_go_with_it()
    {
        plane.Require();
        await using var process = new OperatorProcess("one", plane.Namespace);
        await plane.CreateAsync("backed", Scenario.BackedUp(Homeless with { Paused = true }, "backups"));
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
        async Task<IReadOnlyList<StoreBackup>> MadeAsync() =>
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
        await ControlPlane.UntilAsync("the first one is made", async () =>
            await StatusAsync() is { Active: [var active] }
            && (await MadeAsync()).Select(backup => backup.Metadata.Name).SequenceEqual([active])
        );
        Assert.Null(
            await plane.Api.DeleteAsync<StoreBackupSchedule>(
                key,
                created.Value!.Metadata.Uid,
                TestContext.Current.CancellationToken
            )
        );
        await ControlPlane.UntilAsync("it is deleted with its schedule", async () => await MadeAsync() is []);
    }

    [Fact]
    public async Task One_leads_and_when_it_is_killed_the_other_goes_on()
    {
        plane.Require();
        await using var one = new OperatorProcess("one", plane.Namespace);
        await ControlPlane.UntilAsync("one leads", async () => await HolderAsync() == "one");
        await using var two = new OperatorProcess("two", plane.Namespace);
        await plane.CreateAsync("handed", Homeless);
        await ControlPlane.UntilAsync("one works", async () =>
            (await plane.ReadAsync("handed")).Status?.ClusterToken is not null
        );
        Assert.Equal("one", await HolderAsync());

        one.Kill();
        await plane.PatchAsync(
            "handed",
            new { spec = new { services = new { client = new { annotations = new { asked = "of the second" } } } } }
        );
        await ControlPlane.UntilAsync("two leads", async () => await HolderAsync() == "two");
        await ControlPlane.UntilAsync("two works", async () =>
            (await plane.Client.CoreV1.ListNamespacedServiceAsync(plane.Namespace)).Items.Any(service =>
                service.Metadata.Name == "handed" && service.Metadata.Annotations?.ContainsKey("asked") == true
            )
        );
    }

    async Task<bool> IsAtRestAsync()
    {
        var before = await plane.VersionsAsync("orders");
        await Task.Delay(Rest, TestContext.Current.CancellationToken);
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
