using System.Net;
using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Observers;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests how much API load a missing Secret causes, and how quickly the operator detects that the Secret has been
/// created.
/// </summary>
public sealed class MissingSecretTests
{
    [Fact]
    public void A_missing_certificate_Secret_is_polled_at_a_low_rate_and_detected_when_it_is_created()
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
        AssertLowPollRate(simulation);
        simulation.Secret(
            "corporate",
            ExternalCA
                .Root(simulation.Now.UtcDateTime)
                .Secret("corporate", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc")
                .Data
        );
        simulation.RunUntil(
            () => simulation.HasMember("orders-1"),
            TimeSpan.FromSeconds(15),
            () => simulation.Describe(Scenario.Cluster)
        );
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    /// <summary>
    /// A Secret can exceed the size limit if it contains a full system CA bundle, which kubectl duplicates in an
    /// annotation.
    /// </summary>
    [Fact]
    public void An_oversized_certificate_Secret_is_reported_with_its_name_and_size()
    {
        using var simulation = new Simulation();
        var issuer = new IssuerSpec
        {
            Provided = new ProvidedCertificatesSpec { Member = new LocalReference { Name = "corporate" } },
        };
        var data = ExternalCA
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
        Assert.Matches("corporate.* 40[0-9] KiB", condition.Message);
        Assert.Contains(status.Blocked!, blocked => blocked.Reason == TlsReasons.SecretsUnreadable);
        simulation.Secret("corporate", data);
        simulation.RunUntilSettled(Scenario.Cluster);
    }

    [Fact]
    public void A_missing_root_Secret_is_polled_at_a_low_rate_and_detected_when_it_is_created()
    {
        using var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.WithAuth(Scenario.Spec(1)));
        simulation.RunUntil(
            () => simulation.Cluster(Scenario.Cluster).Status is { ReadyReplicas: 1, Operation: null },
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Scenario.Cluster)
        );
        // The operator's user exists by now, so its Secret and the agents' Secret are read as well.
        AssertLowPollRate(simulation, readsPerReconcile: 4);
        simulation.Secret("root", "first");
        simulation.RunUntilSettled(Scenario.Cluster, minutes: 1);
    }

    [Fact]
    [Tier2]
    public void Errors_in_backup_and_image_pull_Secrets_are_reported_before_bootstrap()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.PodRejection = "pod creation is disabled";
        simulation.Apply(Scenario.Cluster, WithSecrets());
        string Report()
        {
            simulation.Run(TimeSpan.FromSeconds(5));
            var status = simulation.Cluster(Scenario.Cluster).Status!;
            var condition = status.Conditions!.Single(one => one.Type == ConditionTypes.BackupReady);
            return $"{condition.Status} {condition.Reason}: {condition.Message} |"
                + $" {status.Blocked?.FirstOrDefault(one => one.Rule == RuleId.Secrets)?.Message}";
        }

        var report = Report();
        Assert.StartsWith("False SecretMissing: 2 errors: (1) Secret bucket ", report);
        Assert.Contains("(2) Secret key ", report);
        Assert.Contains("(3) Secret registry in spec.podTemplate.spec.imagePullSecrets", report);
        simulation.Secret("registry", "a");
        simulation.Secret("bucket", new Dictionary<string, byte[]> { ["ACCESS_KEY_ID"] = [1] });
        Assert.StartsWith("False SecretInvalid: 2 errors: (1) Secret bucket has no key access-key-id", Report());
        simulation.Secret(
            "bucket",
            new Dictionary<string, byte[]> { ["access-key-id"] = [1], ["secret-access-key"] = [1] }
        );
        Assert.StartsWith("False SecretMissing: Secret key ", Report());
        simulation.Secret("key", new Dictionary<string, byte[]> { ["key"] = "short"u8.ToArray() });
        Assert.Matches("^False SecretInvalid: [^|]*Secret key [^|]*32 bytes", Report());
        simulation.Secret("key", new Dictionary<string, byte[]> { ["key"] = new byte[32] });
        Assert.Matches("^Unknown Bootstrapping: [^|]*[|] $", Report());
    }

    [Fact]
    public void A_restore_advises_using_the_original_encryption_key_instead_of_a_new_one()
    {
        var backup = WithSecrets().Backup!;
        string Report(BackupKeyReference? restored) =>
            ReferencedSecrets
                .ValidateBackup(backup, Simulation.Namespace, new Dictionary<string, V1Secret>(), restored)[^1]
                .Message;
        Assert.Contains("openssl rand", Report(restored: null), StringComparison.Ordinal);
        Assert.Contains("original encryption key", Report(backup.EncryptionKeySecret), StringComparison.Ordinal);
        Assert.DoesNotContain("openssl rand", Report(backup.EncryptionKeySecret), StringComparison.Ordinal);
    }

    [Fact]
    public void A_Secret_with_a_new_and_a_previous_encryption_key_is_accepted()
    {
        var keys = Encoding.ASCII.GetBytes($"{new string('a', 64)}\n---\n{new string('b', 64)}\n");
        var backup = WithSecrets().Backup! with { Target = new() { S3 = new() { Bucket = "backups" } } };
        var secrets = new Dictionary<string, V1Secret>
        {
            ["key"] = new() { Data = new Dictionary<string, byte[]> { ["key"] = keys } },
        };
        Assert.Empty(ReferencedSecrets.ValidateBackup(backup, Simulation.Namespace, secrets, null));
    }

    /// <summary>The agents have already read the key and keep running.</summary>
    [Fact]
    public void A_deleted_encryption_key_is_reported_until_it_is_restored()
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
            () => simulation.HasCondition(Scenario.Cluster, ConditionTypes.BackupReady, "False"),
            TimeSpan.FromMinutes(2),
            () => simulation.Describe(Scenario.Cluster)
        );
        var report = simulation
            .Cluster(Scenario.Cluster)
            .Status!.Conditions!.Single(one => one.Type == ConditionTypes.BackupReady);
        Assert.Equal("SecretMissing", report.Reason);
        Assert.Contains("same encryption key", report.Message, StringComparison.Ordinal);
        simulation.Secret("key", content);
        simulation.RunUntilBackedUp(Scenario.Cluster);
    }

    [Fact]
    public async Task No_error_is_reported_for_Secrets_that_the_operator_is_not_permitted_to_read()
    {
        var server = new ScriptedServer().Then(HttpStatusCode.Forbidden, "{}");
        var observed = await new ReferencedSecretObserver(server.Api).ObserveAsync(
            new World().Spec(_ => WithSecrets()).View(),
            TestContext.Current.CancellationToken
        );
        Assert.Single(server.Requests);
        Assert.Empty(observed.SecretErrors);
        Assert.Null(observed.PullSecretError);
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

    /// <summary>
    /// Asserts that a stalled cluster is reconciled every ten seconds, with a few reads and no writes.
    /// </summary>
    static void AssertLowPollRate(Simulation simulation, int readsPerReconcile = 3)
    {
        simulation.Run(TimeSpan.FromSeconds(45));
        Assert.True(
            simulation.HasCondition(Scenario.Cluster, ConditionTypes.Stalled, "True"),
            simulation.Describe(Scenario.Cluster)
        );
        var (reads, writes) = (simulation.Table.Reads.GetValueOrDefault("secrets"), simulation.Writes.Writes.Count);
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.InRange(simulation.Table.Reads.GetValueOrDefault("secrets") - reads, 1, 7 * readsPerReconcile);
        Assert.Empty(simulation.Writes.Writes.Skip(writes));
    }
}
