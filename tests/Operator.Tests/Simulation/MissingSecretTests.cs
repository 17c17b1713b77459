using System.Net;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Observers;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>What a Secret that nobody makes costs, and how soon it is noticed when somebody does.</summary>
public sealed class MissingSecretTests
{
    [Fact]
    public void A_missing_Secret_of_certificates_is_looked_for_calmly_and_noticed_when_it_comes()
    {
        using var simulation = new Simulation();
        var issuer = new IssuerSpec
        {
            Provided = new ProvidedCertificatesSpec { Member = new LocalReference { Name = "corporate" } },
        };
        simulation.Apply(
            Scenario.Cluster,
            Scenario.Spec(1) with
            {
                Tls = new TlsSpec { Peer = new PeerTlsSpec { Issuer = issuer } },
            }
        );
        Calm(simulation);
        simulation.Secret(
            "corporate",
            ForeignAuthority
                .Root(simulation.Now.UtcDateTime)
                .Secret("corporate", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc")
                .Data
        );
        simulation.RunUntil(
            () => simulation.Has("orders-1"),
            TimeSpan.FromSeconds(15),
            () => simulation.Describe(Scenario.Cluster)
        );
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    /// <summary>Such as with all authorities that a system trusts, and once more in kubectl's annotation.</summary>
    [Fact]
    public void A_Secret_of_certificates_that_is_too_large_is_named_with_its_size()
    {
        using var simulation = new Simulation();
        var issuer = new IssuerSpec
        {
            Provided = new ProvidedCertificatesSpec { Member = new LocalReference { Name = "corporate" } },
        };
        var data = ForeignAuthority
            .Root(simulation.Now.UtcDateTime)
            .Secret("corporate", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc")
            .Data;
        simulation.Secret("corporate", data);
        simulation.Apply(
            Scenario.Cluster,
            Scenario.Spec(1) with
            {
                Tls = new TlsSpec { Peer = new PeerTlsSpec { Issuer = issuer } },
            }
        );
        simulation.RunUntilSettled(Scenario.Cluster);
        simulation.Secret("corporate", new Dictionary<string, byte[]>(data) { ["more"] = new byte[300 << 10] });
        simulation.Run(TimeSpan.FromSeconds(15));
        var status = simulation.Cluster(Scenario.Cluster).Status!;
        var condition = status.Conditions!.Single(one => one.Type == ConditionTypes.CertificatesReady);
        Assert.Contains("corporate cannot be read: it has 40", condition.Message, StringComparison.Ordinal);
        Assert.Contains(status.Blocked!, blocked => blocked.Reason == TlsReasons.SecretsUnreadable);
        simulation.Secret("corporate", data);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    [Fact]
    public void A_missing_Secret_of_roots_password_is_looked_for_calmly_and_noticed_when_it_comes()
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Asking(Scenario.Spec(1)));
        simulation.RunUntil(
            () => simulation.Cluster(Scenario.Cluster).Status is { ReadyReplicas: 1, Operation: null },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Scenario.Cluster)
        );
        // The operator's login exists by now, so its Secret and the agents' are read as well.
        Calm(simulation, readsPerReconcile: 4);
        simulation.Secret("root", "first");
        simulation.RunUntilSettled(Scenario.Cluster, minutes: 1);
    }

    [Fact]
    public void What_Secrets_for_backups_and_images_lack_is_said_before_the_cluster_has_formed()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.RefusesPods = "not yet";
        simulation.Apply(Scenario.Cluster, WithSecrets());
        string Said()
        {
            simulation.Run(TimeSpan.FromSeconds(5));
            var status = simulation.Cluster(Scenario.Cluster).Status!;
            var condition = status.Conditions!.Single(one => one.Type == ConditionTypes.BackupReady);
            return $"{condition.Status} {condition.Reason}: {condition.Message} |"
                + $" {status.Blocked?.FirstOrDefault(one => one.Rule == RuleId.Secrets)?.Message}";
        }

        var said = Said();
        Assert.StartsWith("False SecretMissing: 2 mistakes: (1) Secret bucket does not exist; make it with", said);
        Assert.Contains("(2) Secret key does not exist; make it with the key", said);
        Assert.Contains("(3) Secret registry does not exist, and spec.podTemplate.spec.imagePullSecrets", said);
        simulation.Secret("registry", "a");
        simulation.Secret("bucket", new Dictionary<string, byte[]> { ["ACCESS_KEY_ID"] = [1] });
        Assert.StartsWith("False SecretInvalid: 2 mistakes: (1) Secret bucket has no access-key-id; backups", Said());
        simulation.Secret(
            "bucket",
            new Dictionary<string, byte[]> { ["access-key-id"] = [1], ["secret-access-key"] = [1] }
        );
        Assert.StartsWith("False SecretMissing: Secret key does not exist; make it with the key", Said());
        simulation.Secret("key", new Dictionary<string, byte[]> { ["key"] = "short"u8.ToArray() });
        Assert.StartsWith("False SecretInvalid: key of Secret key is no encryption key, which is 32 bytes", Said());
        simulation.Secret("key", new Dictionary<string, byte[]> { ["key"] = new byte[32] });
        Assert.Equal("Unknown Bootstrapping: the cluster has not formed yet | ", Said());
    }

    [Fact]
    public void Who_restores_is_asked_for_the_key_of_the_backups_and_not_for_a_new_one()
    {
        var backup = WithSecrets().Backup!;
        string Said(BackupKeyReference? restored) =>
            ReferencedSecrets
                .OfBackup(backup, Simulation.Namespace, new Dictionary<string, V1Secret>(), restored)[^1]
                .Message;
        Assert.Contains("openssl rand", Said(restored: null), StringComparison.Ordinal);
        Assert.EndsWith(
            "make it with the key that the backups were made with: no other one reads them",
            Said(backup.EncryptionKeySecret),
            StringComparison.Ordinal
        );
    }

    /// <summary>Agents have read it, and go on.</summary>
    [Fact]
    public void That_the_key_of_the_backups_is_lost_is_said_until_it_is_back()
    {
        using var simulation = new Simulation();
        simulation.Store.Backups.Buckets.Add("backups");
        var content = new Dictionary<string, byte[]> { ["key"] = new byte[32] };
        simulation.Secret("key", content);
        var spec = Scenario.BackedUp(Scenario.Spec(1), "backups");
        var key = new BackupKeyReference { Name = "key" };
        simulation.Apply(Scenario.Cluster, spec with { Backup = spec.Backup! with { EncryptionKeySecret = key } });
        simulation.RunUntilBackedUp(Scenario.Cluster);
        simulation.Delete("secrets", "key");
        simulation.RunUntil(
            () => simulation.Says(Scenario.Cluster, ConditionTypes.BackupReady, "False"),
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Scenario.Cluster)
        );
        var said = simulation
            .Cluster(Scenario.Cluster)
            .Status!.Conditions!.Single(one => one.Type == ConditionTypes.BackupReady);
        Assert.Equal("SecretMissing", said.Reason);
        Assert.Contains("put the same key back", said.Message, StringComparison.Ordinal);
        simulation.Secret("key", content);
        simulation.RunUntilBackedUp(Scenario.Cluster);
    }

    [Fact]
    public async Task Nothing_is_said_of_Secrets_that_the_operator_may_not_read()
    {
        var server = new ScriptedServer().Then(HttpStatusCode.Forbidden, "{}");
        var view = await new ReferencedSecretObserver(server.Api).AddToAsync(
            new World().Spec(_ => WithSecrets()).View(),
            TestContext.Current.CancellationToken
        );
        Assert.Single(server.Seen);
        Assert.Empty(view.Backup.SecretErrors);
        Assert.Null(view.Backup.PullSecretError);
    }

    static StoreClusterSpec WithSecrets() =>
        Scenario.Spec(1) with
        {
            Backup = new BackupSpec
            {
                Target = new BackupTargetSpec
                {
                    S3 = new S3TargetSpec
                    {
                        Bucket = "backups",
                        CredentialsSecret = new LocalReference { Name = "bucket" },
                    },
                },
                EncryptionKeySecret = new BackupKeyReference { Name = "key" },
            },
            PodTemplate = new PodTemplateSpec
            {
                Spec = new V1PodSpec { ImagePullSecrets = [new() { Name = "registry" }] },
            },
        };

    /// <summary>A pass every ten seconds, each with a few reads, and no write once it is Stalled.</summary>
    static void Calm(Simulation simulation, int readsPerReconcile = 3)
    {
        simulation.Run(TimeSpan.FromSeconds(45));
        Assert.True(
            simulation.Says(Scenario.Cluster, ConditionTypes.Stalled, "True"),
            simulation.Describe(Scenario.Cluster)
        );
        var (reads, writes) = (simulation.Table.Reads.GetValueOrDefault("secrets"), simulation.Writes.Writes.Count);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.InRange(simulation.Table.Reads.GetValueOrDefault("secrets") - reads, 1, 7 * readsPerReconcile);
        Assert.Empty(simulation.Writes.Writes.Skip(writes));
    }
}
