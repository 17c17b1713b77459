using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Replication;
using Operator.Core.Upgrade;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Describes a sequence of user actions on a cluster, from the first apply until the cluster is idle.
/// </summary>
/// <param name="CrashStrideFactor">
/// The factor by which the default number of crash points is reduced, for scenarios with slow TLS handshakes.
/// </param>
sealed record Scenario(string Name, Action<Simulation> Run, int CrashStrideFactor = 1)
{
    public const string Cluster = "orders";

    /// <summary>A confirmed restore of the latest state of a cluster that has never been restored.</summary>
    public static readonly StoreRestoreSpec FirstRestore = new()
    {
        ClusterRef = new() { Name = Cluster },
        Confirm = "orders@incarnation=1",
    };

    public static IEnumerable<string> Names => All.Select(scenario => scenario.Name);

    public static readonly IReadOnlyList<Scenario> All =
    [
        new("bootstrap", simulation => ApplyAndSettle(simulation, 3)),
        new("scale", simulation =>
        {
            foreach (var replicas in new[] { 1, 3, 5, 3 })
                ApplyAndSettle(simulation, replicas);
        }),
        new("rolling update", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            ApplyAndSettle(simulation, 3, "localhost/store:next");
        }),
        new("upgrade finalized automatically, and the previous image rejected", simulation =>
        {
            static StoreClusterSpec Finalizing(StoreClusterSpec spec) =>
                spec with
                {
                    Update = spec.Update with { AutoFinalizeAfterSeconds = 30 },
                };
            ApplyAndSettle(simulation, 3, change: Finalizing);
            ApplyAndSettle(simulation, 3, SimulatedUpgrades.NextImage, Finalizing);
            simulation.Run(TimeSpan.FromMinutes(1));
            Assert.Equal(2u, simulation.Store.Groups[0].FeatureLevel);
            simulation.Apply(Cluster, Finalizing(Spec(3)));
            simulation.Run(TimeSpan.FromSeconds(30));
            Assert.Equal(UpgradeReasons.ImageIncompatible, simulation.ReasonOf(Cluster));
            ApplyAndSettle(simulation, 3, SimulatedUpgrades.NextImage, Finalizing);
            Assert.Equal(0, simulation.Store.IncompatibleStarts);
        }),
        new("bad image", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Kubernetes.MissingImages.Add("localhost/store:typo");
            simulation.Apply(Cluster, Spec(3, "localhost/store:typo"));
            simulation.Run(TimeSpan.FromMinutes(3));
            ApplyAndSettle(simulation, 3);
        }),
        new("bad image while another member's pod is deleted", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Kubernetes.MissingImages.Add("localhost/store:typo");
            simulation.Apply(Cluster, Spec(3, "localhost/store:typo"));
            simulation.RunUntil(
                () =>
                    simulation.Cluster(Cluster).Status!.Members!.Any(member => member.Reason == Reason.ImagePullFailed),
                TimeSpan.FromMinutes(2),
                () => simulation.Describe(Cluster)
            );
            simulation.Run(TimeSpan.FromSeconds(10));
            var other =
                simulation.Cluster(Cluster).Status!.Members!.First(member => member.State == "Ready").Name + "-0";
            var before = simulation.Table.Get("pods", Simulation.Key(other))!["metadata"]!["uid"]!.ToString();
            simulation.Safety.RecordDisruption();
            simulation.Delete("pods", other);
            simulation.RunUntil(
                () =>
                    simulation.Cluster(Cluster).Status is { ReadyReplicas: 2 }
                    && simulation.Table.Get("pods", Simulation.Key(other))?["metadata"]!["uid"]!.ToString() is { } now
                    && now != before,
                TimeSpan.FromMinutes(1),
                () => simulation.Describe(Cluster)
            );
            simulation.Run(TimeSpan.FromMinutes(3));
            Assert.True(simulation.Store.Groups[0].HasQuorum, simulation.Describe(Cluster));
            ApplyAndSettle(simulation, 3);
        }),
        new("bad image while another member's StatefulSet is deleted", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Kubernetes.MissingImages.Add("localhost/store:typo");
            simulation.Apply(Cluster, Spec(3, "localhost/store:typo"));
            simulation.RunUntil(
                () =>
                    simulation.Cluster(Cluster).Status!.Members!.Any(member => member.Reason == Reason.ImagePullFailed),
                TimeSpan.FromMinutes(2),
                () => simulation.Describe(Cluster)
            );
            simulation.Run(TimeSpan.FromSeconds(10));
            simulation.Safety.RecordDisruption();
            simulation.Delete(
                "statefulsets",
                simulation.Cluster(Cluster).Status!.Members!.First(member => member.State == "Ready").Name
            );
            simulation.Run(TimeSpan.FromMinutes(3));
            Assert.True(
                simulation.Cluster(Cluster).Status is { ReadyReplicas: 2 } && simulation.Store.Groups[0].HasQuorum,
                simulation.Describe(Cluster)
            );
            ApplyAndSettle(simulation, 3);
        }),
        new("bad first image", simulation =>
        {
            simulation.Kubernetes.MissingImages.Add("localhost/store:typo");
            simulation.Apply(Cluster, Spec(3, "localhost/store:typo"));
            simulation.Run(TimeSpan.FromMinutes(2));
            ApplyAndSettle(simulation, 3);
        }),
        new("pods deleted", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Delete("pods", "orders-2-0");
            simulation.Run(TimeSpan.FromSeconds(20));
            simulation.RunUntilSettled(Cluster);
        }),
        new("rolled back", simulation =>
        {
            ApplyAndSettle(simulation, 3, change: WithRollback);
            simulation.Kubernetes.MissingImages.Add("localhost/store:typo");
            simulation.Apply(Cluster, WithRollback(Spec(3, "localhost/store:typo")));
            simulation.RunUntil(
                () => simulation.Cluster(Cluster).Status is { Phase: "RolledBack", ReadyReplicas: 3 },
                TimeSpan.FromMinutes(5),
                () => simulation.Describe(Cluster)
            );
        }),
        new("lost disk", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
            simulation.Delete("pods", "orders-2-0");
            simulation.RunUntil(
                () => simulation.HasMember("orders-4"),
                TimeSpan.FromMinutes(5),
                () => simulation.Describe(Cluster)
            );
            // The lost member's pod must be gone, so that pod anti-affinity separates the replacement only from the
            // remaining members.
            Assert.Null(simulation.Table.Get("pods", Simulation.Key("orders-2-0")));
            simulation.RunUntilSettled(Cluster);
        }),
        new("lost node", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Kubernetes.KillNode(
                SimulatedKubernetes.NodeOf(simulation.Table.Get("pods", Simulation.Key("orders-2-0"))!)
            );
            simulation.RunUntil(
                () => simulation.HasMember("orders-4"),
                TimeSpan.FromMinutes(10),
                () => simulation.Describe(Cluster)
            );
            Assert.Null(simulation.Table.Get("pods", Simulation.Key("orders-2-0")));
            simulation.RunUntilSettled(Cluster);
        }),
        new("leader's disk lost while scaling", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Apply(Cluster, Spec(5));
            simulation.RunUntil(
                () => simulation.Cluster(Cluster).Status?.Operation is not null,
                TimeSpan.FromMinutes(1),
                () => simulation.Describe(Cluster)
            );
            simulation.Delete("persistentvolumeclaims", "data-orders-1-0");
            simulation.Delete("pods", "orders-1-0");
            simulation.RunUntil(
                () => simulation.HasMember("orders-6"),
                TimeSpan.FromMinutes(10),
                () => simulation.Describe(Cluster)
            );
            simulation.RunUntilSettled(Cluster);
        }),
        new("authentication enabled with a late Secret, password changed, then disabled", simulation =>
        {
            simulation.Apply(Cluster, WithAuth(Spec(1)));
            simulation.RunUntil(
                () => simulation.Cluster(Cluster).Status is { ReadyReplicas: 1, Operation: null },
                TimeSpan.FromMinutes(5),
                () => simulation.Describe(Cluster)
            );
            simulation.Secret("root", "first");
            simulation.RunUntilSettled(Cluster);
            simulation.Secret("root", "second");
            simulation.RunUntil(
                () => simulation.Store.Groups[0].Users.Users["root"].Password == "second",
                TimeSpan.FromMinutes(1),
                () => simulation.Describe(Cluster)
            );
            simulation.RunUntilSettled(Cluster);
            ApplyAndSettle(simulation, 1);
        }),
        new("backup agent user created, used for a backup, then removed", simulation =>
        {
            simulation.Secret("root", "first");
            simulation.Store.Backups.Buckets.Add("backups");
            simulation.Apply(Cluster, BackedUp(WithAuth(Spec(1)), "backups"));
            simulation.RunUntilSettled(Cluster);
            simulation.Backup("now", Cluster);
            simulation.RunUntil(
                () => simulation.Backup("now").Status is { Phase: StoreBackupStatus.Succeeded },
                TimeSpan.FromMinutes(5),
                () => simulation.Describe(Cluster)
            );
            // Delete the StoreBackup, because it records when it was taken, and that time differs between runs with and
            // without a crash.
            simulation.Delete("storebackups", "now");
            ApplyAndSettle(simulation, 1, change: WithAuth);
            Assert.DoesNotContain(SystemUser.Agents.User, simulation.Store.Groups[0].Users.Users.Keys);
        }),
        new("lost disk with authentication", simulation =>
        {
            simulation.Secret("root", "first");
            ApplyAndSettle(simulation, 3, change: WithAuth);
            simulation.Delete("persistentvolumeclaims", "data-orders-2-0");
            simulation.Delete("pods", "orders-2-0");
            simulation.RunUntil(
                () => simulation.HasMember("orders-4"),
                TimeSpan.FromMinutes(5),
                () => simulation.Describe(Cluster)
            );
            simulation.RunUntilSettled(Cluster);
        }),
        new("suspended and resumed with another image", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Apply(Cluster, Spec(3, "localhost/store:next") with { Suspend = true });
            simulation.RunUntil(
                () => simulation.Table.List("pods").Count == 0 && simulation.ReasonOf(Cluster) == Reason.Suspended,
                TimeSpan.FromMinutes(5),
                () => simulation.Describe(Cluster)
            );
            ApplyAndSettle(simulation, 3, "localhost/store:next");
        }),
        new(
            "StorageClass changed",
            simulation =>
            {
                ApplyAndSettle(simulation, 3);
                ApplyAndSettle(simulation, 3, change: spec =>
                    spec with
                    {
                        Storage = new StorageSpec { StorageClassName = "fast" },
                    }
                );
                // Two concurrent operator leaders may add one member too many. The extra member's volume is retained
                // and listed in the status.
                Assert.All(simulation.Table.List("persistentvolumeclaims"), claim =>
                    Assert.Equal("fast", (string?)claim["spec"]!["storageClassName"])
                );
            },
            CrashStrideFactor: 6
        ),
        new("CA rotation", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            string[] ReadCAs() =>
                [
                    .. TlsSides.All.Select(side =>
                        (string)
                            simulation.Table.Get("secrets", Simulation.Key(SecretNames.CA(Cluster, side)))!["data"]![
                                "ca.crt"
                            ]!
                    ),
                ];
            var before = ReadCAs();
            simulation.Apply(
                Cluster,
                Spec(3) with
                {
                    Tls = new TlsSpec { CAOverlapSeconds = 20, RotateCABefore = "2026-11-23T10:05:00Z" },
                }
            );
            simulation.RunUntil(
                () =>
                    !ReadCAs().Intersect(before).Any()
                    && simulation.Cluster(Cluster).Status?.Tls is { ClientRotation: null, PeerRotation: null },
                TimeSpan.FromMinutes(20),
                () => simulation.Describe(Cluster)
            );
            simulation.RunUntilSettled(Cluster);
            RunUntilLoaded(simulation);
        }),
        new("backups enabled, moved to another bucket, then disabled", simulation =>
        {
            simulation.Store.Backups.Buckets.Add("first");
            simulation.Store.Backups.Buckets.Add("second");
            foreach (var bucket in new[] { "first", "second" })
            {
                simulation.Apply(Cluster, BackedUp(Spec(1), bucket));
                simulation.RunUntil(
                    () =>
                        simulation.IsSettled(Cluster)
                        && simulation.HasCondition(Cluster, ConditionTypes.BackupReady, "True")
                        && simulation.Cluster(Cluster).Status!.Backup!.Location == $"s3://{bucket}/",
                    TimeSpan.FromMinutes(10),
                    () => simulation.Describe(Cluster)
                );
            }

            ApplyAndSettle(simulation, 1);
        }),
        new(
            "provided certificates created late and renewed",
            simulation =>
            {
                var ca = ExternalCA.Root(simulation.Now.UtcDateTime);
                void Sign() =>
                    simulation.Secret(
                        "corporate",
                        ca.Secret("corporate", simulation.Now.UtcDateTime, "*.orders-peers.shop.svc").Data
                    );
                simulation.Apply(
                    Cluster,
                    SignedBy(
                        Spec(3),
                        new IssuerSpec
                        {
                            Provided = new ProvidedCertificatesSpec
                            {
                                Member = new LocalReference { Name = "corporate" },
                            },
                        }
                    )
                );
                simulation.Run(TimeSpan.FromSeconds(30));
                Sign();
                simulation.RunUntilSettled(Cluster);
                RunUntilLoaded(simulation);
                simulation.Run(TimeSpan.FromMinutes(1));
                Sign();
                simulation.Run(TimeSpan.FromSeconds(15));
                RunUntilLoaded(simulation);
            },
            CrashStrideFactor: 3
        ),
        new(
            "cert-manager installed late, names changed, certificates renewed, then scaled down",
            simulation =>
            {
                StoreClusterSpec Managed(int replicas, params string[] names) =>
                    SignedBy(
                        Spec(replicas),
                        new IssuerSpec
                        {
                            CertManager = new CertManagerSpec
                            {
                                IssuerRef = new CertManagerIssuer { Name = "corporate" },
                            },
                        },
                        names
                    );
                simulation.Apply(Cluster, Managed(3));
                simulation.Run(TimeSpan.FromSeconds(30));
                simulation.InstallCertManager();
                simulation.RunUntilSettled(Cluster);
                RunUntilLoaded(simulation);
                simulation.Apply(Cluster, Managed(3, "store.example"));
                simulation.RunUntilSettled(Cluster);
                RunUntilLoaded(simulation);
                simulation.CertManager!.RenewAll();
                simulation.Run(TimeSpan.FromSeconds(15));
                RunUntilLoaded(simulation);
                simulation.Apply(Cluster, Managed(1, "store.example"));
                simulation.RunUntilSettled(Cluster);
                simulation.RunUntil(
                    () => simulation.Table.List("secrets").Count == 8,
                    TimeSpan.FromMinutes(1),
                    () => simulation.Describe(Cluster)
                );
            },
            CrashStrideFactor: 6
        ),
        new("restored from a bucket that is missing first", simulation =>
        {
            simulation.ApplyBackedUp(Cluster, Spec(1));
            simulation.Delete("storeclusters", Cluster);
            simulation.Run(TimeSpan.FromSeconds(30));
            simulation.Store.Backups.Buckets.Clear();
            simulation.Apply(Cluster, Restored(Spec(1), "backups"));
            simulation.RunUntil(
                () =>
                    simulation
                        .Cluster(Cluster)
                        .Status?.Conditions?.Any(condition => condition.Reason == "RestoreFailed") == true,
                TimeSpan.FromMinutes(1),
                () => simulation.Describe(Cluster)
            );
            simulation.Store.Backups.Buckets.Add("backups");
            simulation.RunUntilSettled(Cluster);
            Assert.Equal([null, "s3://backups"], simulation.Store.Groups.Select(group => group.RestoredFrom));
        }),
        new("restored from a late StoreBackup of a deleted cluster", simulation =>
        {
            const string source = "source",
                late = "late";
            simulation.ApplyBackedUp(source, Spec(1));
            simulation.Apply(
                Cluster,
                Spec(1) with
                {
                    Bootstrap = new BootstrapSpec
                    {
                        Restore = new RestoreSpec
                        {
                            BackupRef = new() { Name = late },
                            Time = "2026-11-23T10:01:00Z",
                        },
                    },
                }
            );
            simulation.RunUntil(
                () => simulation.Cluster(Cluster).Status?.Conditions is not null,
                TimeSpan.FromMinutes(1),
                () => simulation.Describe(Cluster)
            );
            simulation.Backup(late, source);
            simulation.RunUntil(
                () => simulation.Cluster(Cluster).Status?.Restore is not null,
                TimeSpan.FromMinutes(1),
                () => simulation.Describe(Cluster)
            );
            simulation.Delete("storebackups", late);
            simulation.Delete("storeclusters", source);
            simulation.RunUntilSettled(Cluster);
            Assert.Equal([null, "s3://backups"], simulation.Store.Groups.Select(group => group.RestoredFrom));
        }),
        new("migrated from etcd after a wrong endpoint is corrected", simulation =>
        {
            simulation.Apply(Cluster, ShadowOf(Spec(3), "http://typo:2379"));
            simulation.RunUntil(
                () => simulation.ReasonOf(Cluster) == ReplicationReasons.SourceUnreachable,
                TimeSpan.FromMinutes(2),
                () => simulation.Describe(Cluster)
            );
            simulation.Store.Etcd.Running.Add("http://etcd:2379");
            simulation.Apply(Cluster, ShadowOf(Spec(3), "http://etcd:2379"));
            simulation.RunUntilSettled(Cluster);
            simulation.Run(TimeSpan.FromMinutes(5));
            Assert.Empty(simulation.Store.Etcd.Frozen);
            simulation.Apply(Cluster, ShadowOf(Spec(3), "http://etcd:2379", switchOver: true));
            simulation.RunUntilSettled(Cluster);
            Assert.Equal(["http://etcd:2379"], simulation.Store.Etcd.Frozen);
            ApplyAndSettle(simulation, 3);
            Assert.Single(simulation.Store.Groups);
        }),
        new("restored in place", simulation =>
        {
            simulation.Store.Backups.Buckets.Add("backups");
            simulation.Apply(Cluster, BackedUp(Spec(3), "backups"));
            simulation.RunUntilBackedUp(Cluster, minutes: 10);
            simulation.Restore("back", new StoreRestoreSpec { ClusterRef = new() { Name = Cluster } });
            simulation.RunUntilRestore("back", StoreRestoreStatus.AwaitingConfirmation);
            simulation.Confirm("back", "orders@incarnation=1");
            simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
            simulation.RunUntilBackedUp(Cluster, minutes: 10);
            Assert.Equal([null, "s3://backups"], simulation.Store.Groups.Select(group => group.RestoredFrom));
            simulation.ReleaseVolumes(Cluster, "data-orders-1-0", "data-orders-2-0", "data-orders-3-0");
            simulation.Run(TimeSpan.FromSeconds(30));
            Assert.Equal(["data-orders-4-0", "data-orders-5-0", "data-orders-6-0"], simulation.ClaimNames);
        }),
        new("restore canceled while a quota rejects its volume", simulation =>
        {
            simulation.ApplyBackedUp(Cluster, Spec(3));
            simulation.Restore("back", FirstRestore with { SafetyBackup = StoreRestoreSpec.None });
            simulation.RunUntilStuckOnQuota("back");
            simulation.Cancel("back", StoreRestoreSpec.IfUnused);
            simulation.RunUntilRestore("back", StoreRestoreStatus.Canceled);
            simulation.RunUntilBackedUp(Cluster);
            Assert.Single(simulation.Store.Groups);
        }),
        new("restore canceled after it has served", simulation =>
        {
            simulation.ApplyBackedUp(Cluster, Spec(1));
            simulation.Restore("back", FirstRestore with { SafetyBackup = StoreRestoreSpec.None });
            simulation.RunUntilRestore("back", StoreRestoreStatus.Succeeded);
            simulation.RunUntilBackedUp(Cluster);
            simulation.Cancel("back", StoreRestoreSpec.DiscardWrites);
            simulation.RunUntilRestore("back", StoreRestoreStatus.Canceled);
            simulation.RunUntilBackedUp(Cluster);
            Assert.Same(simulation.Store.Groups[0], Assert.Single(simulation.Safety.ActiveGroups));
        }),
        new("restore deleted while the members are quiesced", simulation =>
        {
            simulation.ApplyBackedUp(Cluster, Spec(3));
            simulation.Restore(
                "back",
                new StoreRestoreSpec
                {
                    ClusterRef = new() { Name = Cluster },
                    Confirm = "orders@incarnation=1",
                }
            );
            simulation.RunUntilQuiescedWithStuckAgents("back");
            simulation.Delete("storerestores", "back");
            simulation.RunUntilBackedUp(Cluster);
            Assert.All(Assert.Single(simulation.Store.Groups).Members, member =>
                Assert.True(member.Process!.ServesClients)
            );
        }),
        new("restore from a missing bucket canceled, then restored twice from another bucket", simulation =>
        {
            simulation.Store.Backups.Buckets.Add("first");
            simulation.Store.Backups.Buckets.Add("second");
            foreach (var bucket in new[] { "first", "second" })
            {
                simulation.Apply(Cluster, BackedUp(Spec(1), bucket));
                simulation.RunUntilBackedUp(Cluster, minutes: 10);
            }

            void CreateRestore(string name, string bucket, int incarnation) =>
                simulation.Restore(
                    name,
                    new StoreRestoreSpec
                    {
                        ClusterRef = new() { Name = Cluster },
                        From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = bucket } },
                        Confirm = $"orders@incarnation={incarnation}",
                    }
                );
            simulation.Store.Backups.DeletedAfterCheck.Add("first");
            CreateRestore("from-first", "first", incarnation: 1);
            simulation.RunUntil(
                () =>
                    simulation
                        .Restore("from-first")
                        .Status?.Message?.Contains("volumes of orders-1 are untouched", StringComparison.Ordinal)
                    == true,
                TimeSpan.FromMinutes(3),
                () => $"{simulation.Restore("from-first").Status}"
            );
            simulation.Delete("storerestores", "from-first");
            simulation.RunUntilBackedUp(Cluster, minutes: 10);
            CreateRestore("from-second", "second", incarnation: 2);
            simulation.RunUntilRestore("from-second", StoreRestoreStatus.Succeeded);
            simulation.RunUntilBackedUp(Cluster, minutes: 10);
            CreateRestore("again", "second", incarnation: 3);
            simulation.RunUntilRestore("again", StoreRestoreStatus.Succeeded);
            simulation.RunUntilBackedUp(Cluster, minutes: 10);
            Assert.Equal(
                [null, "s3://second", "s3://second"],
                simulation.Store.Groups.Select(group => group.RestoredFrom)
            );
            Assert.Equal(4, simulation.ClaimNames.Count);
        }),
        new(
            "deleted and immediately recreated while the previous members still respond",
            simulation =>
            {
                ApplyAndSettle(simulation, 3);
                simulation.Delete("storeclusters", Cluster);
                ApplyAndSettle(simulation, 3);
                Assert.Single(simulation.Store.Groups);
            },
            CrashStrideFactor: 12
        ),
        new("deleted and reapplied a minute later", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Delete("storeclusters", Cluster);
            simulation.Run(TimeSpan.FromMinutes(1));
            ApplyAndSettle(simulation, 3);
            Assert.Single(simulation.Store.Groups);
        }),
        new("deleted with orphaned objects and reapplied", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.DeleteOrphaning(Cluster);
            simulation.Run(TimeSpan.FromMinutes(1));
            ApplyAndSettle(simulation, 3);
            Assert.Single(simulation.Store.Groups);
        }),
        new("delete", simulation =>
        {
            ApplyAndSettle(simulation, 3, change: spec =>
                spec with
                {
                    Storage = new StorageSpec
                    {
                        RetentionPolicy = new RetentionPolicySpec { WhenDeleted = RetentionPolicySpec.Delete },
                    },
                }
            );
            simulation.Delete("storeclusters", Cluster);
            simulation.Run(TimeSpan.FromSeconds(30));
        }),
        new("delete and keep volumes", simulation =>
        {
            ApplyAndSettle(simulation, 3);
            simulation.Delete("storeclusters", Cluster);
            simulation.Run(TimeSpan.FromSeconds(30));
        }),
        new(
            "the CA of cert-manager gets a new key",
            simulation =>
            {
                simulation.InstallCertManager();
                var issuer = new IssuerSpec { CertManager = new() { IssuerRef = new() { Name = "corporate" } } };
                var spec = SignedBy(Spec(3), issuer);
                simulation.Apply(Cluster, spec with { Tls = spec.Tls with { CAOverlapSeconds = 20 } });
                simulation.RunUntilSettled(Cluster);
                var old = simulation.Cluster(Cluster).Status!.Tls!.TrustedCAs![0].KeyId;
                simulation.CertManager!.CA = ExternalCA.Root(simulation.Now.UtcDateTime);
                simulation.CertManager.Renew("orders-2-server-tls");
                simulation.CertManager.Renew("orders-3-peer-tls");
                simulation.RunUntil(
                    () =>
                        simulation.Cluster(Cluster).Status!.Tls is { ClientRotation: null, PeerRotation: null } tls
                        && tls.TrustedCAs!.All(ca => ca.KeyId != old),
                    TimeSpan.FromMinutes(20),
                    () => simulation.Describe(Cluster)
                );
                RunUntilLoaded(simulation);
            },
            CrashStrideFactor: 6
        ),
    ];

    public static Scenario Of(string name) => All.Single(scenario => scenario.Name == name);

    public static StoreClusterSpec Spec(int replicas, string? image = null) =>
        new() { Replicas = replicas, Image = image };

    public static StoreClusterSpec WithAuth(StoreClusterSpec spec) =>
        spec with
        {
            Auth = new AuthSpec { RootSecret = new SecretKeyReference { Name = "root" } },
        };

    /// <summary>
    /// Enables backups with a very long recovery point objective, so that the status does not need to track the latest
    /// recovery point.
    /// </summary>
    public static StoreClusterSpec BackedUp(StoreClusterSpec spec, string bucket) =>
        spec with
        {
            Backup = new BackupSpec
            {
                Target = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = bucket } },
                RecoveryPointSeconds = 43200,
                Unencrypted = true,
            },
        };

    /// <summary>Enables client and peer TLS with certificates from an external issuer.</summary>
    static StoreClusterSpec SignedBy(StoreClusterSpec spec, IssuerSpec issuer, params string[] names) =>
        spec with
        {
            Tls = new TlsSpec
            {
                Client = new ClientTlsSpec { Issuer = issuer },
                Peer = new PeerTlsSpec { Issuer = issuer },
                ExtraSans = names.Length > 0 ? names : null,
            },
        };

    /// <summary>
    /// Runs until the operator has observed that every member presents the certificates from its Secrets.
    /// </summary>
    static void RunUntilLoaded(Simulation simulation)
    {
        simulation.RunUntil(
            () =>
                simulation.Cluster(Cluster).Status is { Tls.Loaded: { } loaded, Members: { } members }
                && loaded.Split(' ').Length == 2 * members.Count,
            TimeSpan.FromMinutes(5),
            () => simulation.Describe(Cluster)
        );
        simulation.RunUntilSettled(Cluster);
    }

    public static StoreClusterSpec ShadowOf(StoreClusterSpec spec, string endpoint, bool switchOver = false) =>
        spec with
        {
            Shadow = new ShadowSpec { Endpoints = [endpoint], SwitchOver = switchOver },
        };

    public static StoreClusterSpec Restored(StoreClusterSpec spec, string bucket) =>
        spec with
        {
            Bootstrap = new BootstrapSpec
            {
                Restore = new RestoreSpec { From = new BackupTargetSpec { S3 = new S3TargetSpec { Bucket = bucket } } },
            },
        };

    static StoreClusterSpec WithRollback(StoreClusterSpec spec) =>
        spec with
        {
            Update = spec.Update with { OnFailure = UpdateSpec.Rollback, MemberTimeoutSeconds = 30 },
        };

    static void ApplyAndSettle(
        Simulation simulation,
        int replicas,
        string? image = null,
        Func<StoreClusterSpec, StoreClusterSpec>? change = null
    )
    {
        var spec = Spec(replicas, image);
        simulation.Apply(Cluster, change is null ? spec : change(spec));
        simulation.RunUntilSettled(Cluster);
    }
}
