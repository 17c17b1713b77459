using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Kubernetes.Tests.StandbyPair;

namespace Kubernetes.Tests;

/// <summary>Follows the exercise in operator/docs/standby.md.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesStandby)]
public sealed class KubernetesStandbyTests
{
    const string Namespace = "standby";
    const string Backup = "backup: {unencrypted: true, target: {volume: {claimName: backups}}}";

    [Fact]
    public async Task A_standby_switches_over_and_rejoins_with_its_lost_write_listed_after_a_failover()
    {
        await using var pair = new StandbyPair(Namespace);
        await pair.PrepareAsync();
        await pair.ApplyAsync(East, "replicas: 1,");
        await pair.UntilAsync(East, "readiness", StoreClusterFixture.Ready);
        await PutAsync(East, "kept");
        await pair.CreateBackupVolumeAsync();
        await pair.ApplyAsync(
            West,
            $"replicas: 1, {Backup}, replication: {pair.Replication(West, "east-client-tls")},"
        );
        await pair.UntilAsync(West, "the wait for the primary", status => Has(status, "Waiting", 0));
        await pair.PatchAsync(East, $"replication: {pair.Replication(East, "west-client-tls")}");
        await pair.UntilSettledAsync(East, "Primary", 0);
        await pair.UntilSettledAsync(West, "Standby", 0);
        await pair.UntilAsync(West, "a backup of the standby", status =>
            StoreClusterFixture.Condition(status, "BackupReady") == "True"
        );

        await pair.PatchAsync(West, "replication: {promotion: {epoch: 1}}");
        await pair.UntilSettledAsync(West, "Primary", 1);
        await SuspendAsync(pair, East);
        await PutAsync(West, "lost");
        await SuspendAsync(pair, West);
        await pair.PatchAsync(East, "suspend: false, replication: {promotion: {epoch: 2, mode: Failover}}");
        var promoted = await pair.UntilSettledAsync(East, "Primary", 2);
        var failover = promoted.GetProperty("replication").GetProperty("lastFailover");
        Assert.Equal(2, failover.GetProperty("revision").GetInt64());
        Assert.True(failover.TryGetProperty("revisionTime", out _));

        await RestartWithoutContactAsync(pair);

        await pair.PatchAsync(West, "suspend: false");
        var diverged = await pair.UntilAsync(West, "divergence", status =>
            StoreClusterFixture.Reason(status, "Ready") == "Diverged"
        );
        Assert.Equal(["lost"], await ListLostWritesAsync(West));
        var revision = diverged.GetProperty("replication").GetProperty("revision").GetInt64();
        await pair.PatchAsync(West, $"replication: {{rejoin: {{revision: {revision}}}}}");
        await pair.UntilSettledAsync(West, "Standby", 2);
        Assert.Equal(["kept"], await ListKeysAsync(West));

        await pair.PatchAsync(East, "replication: null");
        await pair.UntilAsync(East, "the rejection", status =>
            StoreClusterFixture.Reason(status, "Stalled") == "InvalidSpec"
        );
        await Kubectl.RunAsync("delete", "statefulset", $"{East}-1", "-n", Namespace, "--cascade=foreground");
        await Kubectl.RunAsync("wait", "--for=create", $"statefulset/{East}-1", "-n", Namespace, "--timeout=2m");
        var recreated = await Kubectl.RunAsync("get", "statefulset", $"{East}-1", "-n", Namespace, "-o", "yaml");
        Assert.Contains("--sites=", recreated, StringComparison.Ordinal);
        // The restarted primary would wait for a standby that is deleted before their first contact.
        await Wait.UntilAsync(() => TryPutAsync(East, "restarted"), TimeSpan.FromMinutes(2));
        await Kubectl.RunAsync("delete", "storecluster", West, "-n", Namespace, "--wait=false");
        await pair.UntilAsync(East, "the detachment", status =>
            StoreClusterFixture.Ready(status) && !status.GetProperty("replication").TryGetProperty("stage", out _)
        );
        await PutAsync(East, "alone");
    }

    /// <summary>The second wait begins while the request that ended the first is still in the spec.</summary>
    static async Task RestartWithoutContactAsync(StandbyPair pair)
    {
        await pair.UntilAsync(East, "the loss of contact", status =>
            status.GetProperty("replication").TryGetProperty("problem", out _)
        );
        await pair.PatchAsync(East, "server: {maxTxnOps: 200}");
        await pair.UntilAsync(East, "the declined restart", status =>
            $"{status}".Contains("RestartWouldWait", StringComparison.Ordinal)
        );
        await pair.PatchAsync(East, "server: null");
        string? resumed = null;
        for (var i = 0; i < 2; i++)
        {
            await Kubectl.RunAsync("delete", "pod", $"{East}-1-0", "-n", Namespace);
            var waiting = await pair.UntilAsync(East, "the wait", status =>
                StoreClusterFixture.Reason(status, "Ready") == "ResumeRequired" && WaitId(status) != resumed
            );
            resumed = WaitId(waiting);
            await pair.PatchAsync(East, $"replication: {{resume: {resumed}}}");
            await pair.UntilSettledAsync(East, "Primary", 2);
        }

        static string? WaitId(JsonElement status) =>
            status.GetProperty("replication").GetProperty("waitId").GetString();
    }

    static async Task SuspendAsync(StandbyPair pair, string site)
    {
        await pair.UntilAsync(site, "the first epoch", status => Has(status, site == East ? "Standby" : "Primary", 1));
        await pair.PatchAsync(site, "suspend: true");
        await pair.UntilAsync(site, "suspension", status => StoreClusterFixture.Reason(status, "Ready") == "Suspended");
    }

    static Task<PutResponse> PutAsync(string site, string key) =>
        CallAsync(site, (channel, options) =>
            new KV.KVClient(channel).PutAsync(new() { Key = ByteString.CopyFromUtf8(key) }, options).ResponseAsync
        );

    static async Task<bool> TryPutAsync(string site, string key) =>
        await Record.ExceptionAsync(() => PutAsync(site, key)) is null;

    static Task<List<string>> ListKeysAsync(string site) => CallAsync(site, async (channel, options) =>
        {
            var all = ByteString.CopyFrom(0);
            var range = new RangeRequest
            {
                Key = all,
                RangeEnd = all,
                Serializable = true,
            };
            var found = await new KV.KVClient(channel).RangeAsync(range, options);
            return found.Kvs.Select(pair => pair.Key.ToStringUtf8()).ToList();
        });

    static Task<List<string>> ListLostWritesAsync(string site) => CallAsync(site, async (channel, options) =>
        {
            using var call = new ReplicationService.ReplicationServiceClient(channel).LostWrites(new(), options);
            var pages = await call.ResponseStream.ReadAllAsync().ToListAsync();
            return pages.SelectMany(page => page.Writes).Select(write => write.Event.Kv.Key.ToStringUtf8()).ToList();
        });

    /// <summary>Calls a site as root, once its Service routes to the member.</summary>
    static async Task<T> CallAsync<T>(string site, Func<GrpcChannel, CallOptions, Task<T>> call)
    {
        var tls = await TenantClusterFixture.ReadSecretAsync(Namespace, $"{site}-client-tls");
        var url = $"https://{site}.{Namespace}.svc:2379";
        using var channel = await ServiceAddress.ConnectAsync(url, tls["ca.crt"], tls["tls.crt"], tls["tls.key"]);
        var options = new CallOptions(deadline: DateTime.UtcNow.AddMinutes(2));
        var login = await new Auth.AuthClient(channel).AuthenticateAsync(
            new() { Name = "root", Password = Password },
            options.WithWaitForReady()
        );
        return await call(channel, options.WithHeaders(new() { { "token", login.Token } }));
    }
}
