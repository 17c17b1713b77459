using k8s.Models;
using Operator.Api;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Restore;
using Operator.Core.Tls;
using Operator.Core.Workload;

namespace Operator.Tests;

/// <summary>
/// Builds a cluster in any state for planner tests. Members start out healthy, and tests then introduce one fault at a
/// time.
/// </summary>
sealed class World
{
    public const string Namespace = "shop";
    public const string Image = "localhost/store:dev";
    public static readonly DateTime Now = new(2026, 11, 23, 10, 0, 0, DateTimeKind.Utc);

    readonly Dictionary<int, MemberBuilder> members = [];
    StoreClusterSpec spec = new();
    StoreClusterStatus? status;
    bool quorum = true;
    string name = "orders";
    bool deleting;
    readonly List<V1Service> extraServices = [];
    readonly List<V1PersistentVolumeClaim> extraClaims = [];
    bool services = true;
    string image = Image;
    readonly List<WarningEvent> warnings = [];
    readonly List<V1Secret> secrets = [];
    readonly Dictionary<(MemberName, TlsSide), Handshake> handshakes = [];
    readonly Dictionary<MemberName, AgentReport> agents = [];
    readonly Dictionary<string, V1Secret> providedSecrets = [];
    string? secretsRejected;
    bool certificates = true;
    StoreBackup? restoreBackup;
    StoreRestore? approved;
    readonly List<V1ControllerRevision> revisions = [];

    public World Spec(Func<StoreClusterSpec, StoreClusterSpec> change) => With(() => spec = change(spec));

    public World Status(Func<StoreClusterStatus, StoreClusterStatus> change) =>
        With(() => status = change(status ?? new StoreClusterStatus()));

    public World Agent(int member, AgentReport report) => With(() => agents[new MemberName(name, member)] = report);

    /// <summary>Sets the StoreBackup that spec.bootstrap.restore references.</summary>
    public World RestoreBackup(StoreBackup? backup) => With(() => restoreBackup = backup);

    public World ApprovedRestore(StoreRestore? restore) => With(() => approved = restore);

    /// <summary>Stores the current spec of the given world as a ControllerRevision that status can refer to.</summary>
    public World Revision(World of) => With(() => revisions.Add(SpecRevisions.Build(of.Cluster())));

    public World NoStatus() => With(() => status = null);

    public World WithName(string name) => With(() => this.name = name);

    public World Deleting() => With(() => deleting = true);

    public World NoQuorum() => With(() => quorum = false);

    public World NoServices() => With(() => services = false);

    public World DefaultImage(string image) => With(() => this.image = image);

    /// <summary>
    /// Omits the self-signed CAs and certificates, which by default exist and are presented by the members.
    /// </summary>
    public World NoCertificates() => With(() => certificates = false);

    public World Secret(V1Secret secret) => With(() => secrets.Add(secret));

    /// <summary>Adds a user-provided Secret that the spec references.</summary>
    public World ProvidedSecret(V1Secret secret) => With(() => providedSecrets[secret.Metadata.Name] = secret);

    public World SecretsRejected(string rejectionReason) => With(() => secretsRejected = rejectionReason);

    public World Handshake(int member, TlsSide side, Handshake handshake) =>
        With(() => handshakes[(new MemberName(name, member), side)] = handshake);

    public World Service(V1Service service) => With(() => extraServices.Add(service));

    public World Claim(string name) =>
        With(() =>
            extraClaims.Add(
                new V1PersistentVolumeClaim
                {
                    Metadata = new V1ObjectMeta { Name = name, Uid = name },
                }
            )
        );

    /// <summary>Adds a Warning event about an object.</summary>
    /// <param name="uid">The UID of the object, such as set-1, pod-1 or claim-1 for member 1.</param>
    public World WarningEvent(string uid, string reason, string message) =>
        With(() => warnings.Add(new WarningEvent(uid, reason, message)));

    /// <summary>Assigns only the cluster token, which is the state of a cluster after its first reconcile.</summary>
    public World TokenAssigned() =>
        Status(status => status with { ClusterToken = "token", MemberHighWater = status.MemberHighWater });

    /// <summary>
    /// Creates the state after a normal bootstrap: members 1 to n are ready and in the Existing bootstrap mode, and
    /// member 1 is the leader.
    /// </summary>
    public World Bootstrapped(int members)
    {
        spec = spec with { Replicas = members };
        Status(status =>
            status with
            {
                ClusterToken = "token",
                ClusterId = "cafe",
                BootstrappedAt = Now.AddHours(-1),
                MemberHighWater = members,
            }
        );
        for (var number = 1; number <= members; number++)
            Member(number);
        return this;
    }

    public World Member(int number, Action<MemberBuilder>? change = null)
    {
        if (!members.TryGetValue(number, out var member))
            members[number] = member = new MemberBuilder(number);
        change?.Invoke(member);
        return this;
    }

    public World Operation(string kind, int member) =>
        Status(status =>
            status with
            {
                Operation = Operations.Start(kind, new MemberName(name, member), Now),
                MemberHighWater = Math.Max(status.MemberHighWater ?? 0, member),
            }
        );

    public StoreCluster Cluster() =>
        new()
        {
            Metadata = new V1ObjectMeta
            {
                Name = name,
                NamespaceProperty = Namespace,
                Uid = "uid-1",
                Generation = 4,
                DeletionTimestamp = deleting ? Now : null,
            },
            Spec = spec,
            Status = status is { ClusterToken: not null } ? status with { Image = AcceptedImage(status) } : status,
        };

    /// <summary>Simulates a passed image check, which the tests in the Upgrade directory cover.</summary>
    string AcceptedImage(StoreClusterStatus current) => StoreImage.Resolve(spec, current.DefaultImage ?? image);

    public ClusterView View()
    {
        var cluster = Cluster();
        var listed = members
            .Values.Where(member => member.IsListed)
            .Select(member => member.ToListedMember(name))
            .ToList();
        var membership = quorum && listed.Count > 0 ? new MemberList("cafe", listed) : null;
        var token = status?.ClusterToken ?? "token";
        var view = new ClusterView
        {
            Cluster = cluster,
            Features = Planner.Features,
            Rules = RuleList.All,
            ObservedAt = Now,
            DefaultImage = image,
            Services =
            [
                .. services ? [PeerService.Build(cluster), ClientService.Build(cluster)] : Array.Empty<V1Service>(),
                .. extraServices,
            ],
            Budgets = status?.BootstrappedAt is null
                ? []
                :
                [
                    DisruptionBudget.Build(
                        cluster,
                        members.Values.Count(member => member is { IsListed: true, IsLearner: false, IsStarted: true })
                    ),
                ],
            StatefulSets =
            [
                .. members
                    .Values.Where(member => member.HasSet)
                    .Select(member => member.Set(cluster, membership, token, image)),
            ],
            Pods =
            [
                .. members
                    .Values.Where(member => member.HasPod)
                    .Select(member => member.Pod(cluster, membership, token, image)),
            ],
            Claims =
            [
                .. members.Values.Where(member => member.HasClaim).Select(member => member.Claim(cluster)),
                .. extraClaims,
            ],
            Revisions = revisions,
            WarningEvents = warnings,
            Secrets = secrets,
            Membership = membership,
            Reports = members
                .Values.Where(member => member.IsResponsive)
                .ToDictionary(member => new MemberName(name, member.Number), member => member.Report()),
        }
            .With(
                new TlsObservation
                {
                    ExternalSecrets = providedSecrets,
                    SecretsError = secretsRejected,
                    Handshakes = handshakes,
                }
            )
            .With(
                new MemberVersions(
                    members
                        .Values.Where(member => member.IsResponsive)
                        .ToLookup(member => $"{name}-{member.Number}", member => member.Version, StringComparer.Ordinal)
                )
            )
            .With(new BackupObservation { Agents = agents })
            .With(new BootstrapObservation { SourceBackup = restoreBackup })
            .With(new RestoreObservation { Approved = approved });
        if (certificates && status?.ClusterToken is not null)
            view = IssuedCertificates.AddTo(view);
        // Simulate a successful pod dry run. The dry run is skipped for an invalid spec, because no pods can be built
        // from it.
        return SpecValidation.Check(Planner.Features, cluster) is null
            ? view.With(new PodDryRun(EffectiveSpec.EffectiveFingerprint(view), Rejection: null, Now))
            : view;
    }

    public Plan Plan() => Planner.Decide(Planner.Diagnose(View()));

    World With(Action change)
    {
        change();
        return this;
    }
}
