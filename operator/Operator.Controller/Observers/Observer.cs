using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Members;
using Operator.Core;
using Operator.Core.Backup;
using Operator.Core.Bootstrap;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Rollout;
using Operator.Core.Tls;
using Operator.Core.Upgrade;

namespace Operator.Controller.Observers;

/// <summary>Builds a <see cref="ClusterView"/> from the caches and from live queries to the members.</summary>
/// <param name="policyPeers">
/// The peers that NetworkPolicies allow, or <c>null</c> if the operator does not manage NetworkPolicies.
/// </param>
sealed class Observer(
    KubeApi api,
    Caches caches,
    MemberPool members,
    AgentClient agents,
    AuthObserver authentication,
    TenantHosts hosts,
    HandshakeProbe handshakes,
    string defaultImage,
    TimeProvider time,
    PlatformPolicy platform,
    NetworkPolicyPeers? policyPeers = null
)
{
    readonly CertificateObserver secrets = new(api);
    readonly WarningEventObserver warnings = new(api);
    readonly PodMonitorObserver monitors = new(api);
    readonly ReferencedSecretObserver referencedSecrets = new(api);
    readonly VolumeAffinityObserver volumeAffinity = new(api);
    readonly NodeObserver nodes = new(api);
    readonly RestoreObserver restores = new(api, caches);
    readonly ReplicationObserver replication = new(api, members, authentication);
    readonly TenantsObserver tenants = new(api, caches, members, hosts);

    /// <param name="hasRolloutSlot">
    /// Returns whether the cluster may roll out the changes of a new operator version. It is called last, because the
    /// result can change while the members are queried.
    /// </param>
    public async Task<ClusterView> ObserveAsync(
        StoreCluster cluster,
        Func<bool> hasRolloutSlot,
        CancellationToken cancellation
    )
    {
        var key = ObjectKey.Of(cluster);
        var pods = caches.MemberPods(key);
        var (claims, unlabeled) = cluster.Status?.ClusterToken is null
            ? await ListLiveClaimsAsync(key, cancellation)
            : (caches.Claims.OwnedBy(key), await UnlabeledClaimsAsync(cluster, cancellation));
        var view = AcceptedSpec.Resolve(
            new ClusterView
            {
                Cluster = cluster,
                Features = Planner.Features,
                Rules = RuleList.All,
                ObservedAt = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds()),
                DefaultImage = defaultImage,
                StatefulSets = caches.MemberSets(key),
                SeparateAgents = caches.SeparateAgents(key),
                Revisions = caches.Revisions.OwnedBy(key),
                Pods = pods,
                Claims = claims,
                UnlabeledClaims = unlabeled,
                UnlabeledPods = await UnlabeledPodsAsync(key, cancellation),
                Services = caches.Services.OwnedBy(key),
                Budgets = caches.Budgets.OwnedBy(key),
                Platform = platform,
                Unreadable = caches.UnreadableOf(key),
            }
        );
        // The caches are read before the members are queried, so that these observations match the objects in the view.
        var dryRun = caches.PodDryRuns.GetValueOrDefault(key);
        var imageCheck = new ImageCheckPod(
            caches.Pods.Get(new ObjectKey(key.Namespace, ImageCheckPod.NameOf(cluster)))
        );
        var network = new NetworkObservation { Policies = caches.NetworkPolicies.OwnedBy(key), Peers = policyPeers };
        var bootstrap = new BootstrapObservation
        {
            SourceBackup = cluster.Spec.Bootstrap?.Restore?.Backup is { } source
                ? caches.Backups.Get(new ObjectKey(key.Namespace, source))
                : null,
        };
        var restore = restores.ReadCaches(cluster);
        // Switch to the accepted spec, so that the remaining observers read the objects that it references.
        cluster = view.Cluster;
        view = await secrets.AddToAsync(view, cancellation);
        var monitoring = await monitors.ObserveAsync(view, cancellation);
        var backup = await referencedSecrets.ObserveAsync(view, cancellation);
        var passwords = await authentication.ReadSecretsAsync(view, cancellation);
        view = view with
        {
            Secrets = [.. view.Secrets.UnionBy(passwords?.Owned ?? [], secret => secret.Metadata.Name)],
        };
        var responses = await QueryAllAsync(cluster, passwords, [.. Reachable(view)], cancellation);
        var voters = WithLeader(responses);
        var (membership, dissenting) = await ReadMembershipAsync(cluster, voters, cancellation);
        var observed = view with
        {
            Reports = responses
                .Where(response => response.Report is not null)
                .ToDictionary(response => response.Name, response => response.Report!),
            Rejections = responses
                .Where(response => response.Rejection is not null)
                .ToDictionary(response => response.Name, response => response.Rejection!),
            Membership = membership,
            LastKnownVoters =
                view is { IsBootstrapped: true, Status.Voters: null } && membership is null
                    ? await ReadLastKnownVotersAsync(cluster, responses, cancellation)
                    : [],
            Dissenting = dissenting,
            WarningEvents = await warnings.ObserveAsync(view, cancellation),
            VolumeNodes = await volumeAffinity.ObserveAsync(view, cancellation),
        };
        var responding = Responding(responses).Select(response => (response.Name, response.Address));
        var current = caches
            .MemberAndAgentPods(key)
            .Where(pod => !view.IsRetired(AgentContainer.MemberOf(key.Name, pod)));
        // Tenants are observed only in an authenticated primary, so these two observations are added right away.
        var auth = passwords is null
            ? null
            : await authentication.ObserveAsync(observed, passwords, [.. responding], cancellation);
        observed = observed.With(auth);
        var role = await replication.ObserveAsync(observed, cancellation);
        observed = observed.With(role);
        var hosted = await tenants.ObserveAsync(observed, passwords?.Operator.Password, cancellation);
        if (UpgradeClient.Connect(members, observed, authentication.TokenOf(cluster), cancellation) is { } upgrades)
            observed = await upgrades.AddToAsync(observed);
        var observations = new Observations
        {
            DryRun = dryRun,
            ImageCheck = imageCheck,
            Network = network,
            Bootstrap = bootstrap,
            Restore = restore,
            Monitoring = monitoring,
            Auth = auth,
            Replication = role,
            Tenants = hosted,
            Upgrade = observed.Observations.Upgrade,
            Versions = observed.Observations.Versions,
            Nodes = await nodes.ObserveAsync(view, cancellation),
            Tls = view.Tls with
            {
                Handshakes = await handshakes.ProbeAsync(observed, cancellation),
                AgentHandshakes = await handshakes.ProbeAgentsAsync(observed, cancellation),
            },
            Backup = backup with { Agents = await agents.GetReportsAsync(key, [.. current], cancellation) },
            Rollout = new RolloutObservation { IsAdmitted = hasRolloutSlot() },
        };
        return await restores.AddLiveStateAsync(observed with { Observations = observations }, cancellation);
    }

    /// <summary>
    /// Lists the PVCs directly from the API server, because existing volumes determine whether a new cluster starts
    /// empty. The cache may be stale, and it does not contain PVCs that were recreated without labels.
    /// </summary>
    async Task<(
        IReadOnlyList<V1PersistentVolumeClaim> Labeled,
        IReadOnlyList<V1PersistentVolumeClaim> Others
    )> ListLiveClaimsAsync(ObjectKey key, CancellationToken cancellation)
    {
        // A longer name is not a valid label value, so the list request would fail. The planner reports the invalid
        // name.
        const int maxLabel = 63;
        if (key.Name.Length > maxLabel)
            return ([], []);
        var response = await api.ListAsync<V1PersistentVolumeClaim>(
            key.Namespace,
            labels: null,
            fields: null,
            cancellation
        );
        // If the namespace has too many PVCs for one list request, read only the PVCs with this cluster's labels.
        if (response.Value is null)
            response = await api.ListManagedAsync<V1PersistentVolumeClaim>(key, cancellation);
        var claims = response.Value?.Items ?? throw new HttpRequestException($"{response.Error}");
        var labeled = claims.ToLookup(claim => Labels.MatchCluster(claim.Metadata, key.Name));
        return ([.. labeled[true]], [.. labeled[false].Where(claim => ReservedNames.Contains(key.Name, claim.Name()))]);
    }

    /// <summary>
    /// Returns the members' PVCs that lack this cluster's labels. Without the labels, the watch does not associate a
    /// PVC with the cluster.
    /// </summary>
    async Task<IReadOnlyList<V1PersistentVolumeClaim>> UnlabeledClaimsAsync(
        StoreCluster cluster,
        CancellationToken cancellation
    )
    {
        var key = ObjectKey.Of(cluster);
        var members = caches
            .StatefulSets.OwnedBy(key)
            .Select(set => set.Metadata.Name)
            .Union(cluster.Status?.Members?.Select(member => member.Name) ?? [])
            .Select(name => MemberName.Parse(key.Name, name))
            .OfType<MemberName>()
            .Take(MemberList.MaxMembers);
        var unlabeled = new List<V1PersistentVolumeClaim>();
        foreach (var member in members)
        {
            var name = new ObjectKey(key.Namespace, member.Claim);
            var claim = caches.Claims.Get(name)
                ?? (await api.GetAsync<V1PersistentVolumeClaim>(name, cancellation)).Value;
            if (claim is not null && !Labels.MatchCluster(claim.Metadata, key.Name))
                unlabeled.Add(claim);
        }

        return unlabeled;
    }

    async Task<IReadOnlyList<V1Pod>> UnlabeledPodsAsync(ObjectKey cluster, CancellationToken cancellation)
    {
        var running = caches
            .StatefulSets.OwnedBy(cluster)
            .Where(set => set.Spec.Replicas != 0 && MemberName.Parse(cluster.Name, set.Metadata.Name) is not null)
            .Take(MemberList.MaxMembers);
        var unlabeled = new List<V1Pod>();
        foreach (var set in running)
        {
            var key = new ObjectKey(cluster.Namespace, $"{set.Metadata.Name}-0");
            // A StatefulSet releases its pod if the member label is removed, and adopts the pod again when the label is
            // restored.
            if (
                (caches.Pods.Get(key) ?? (await api.GetAsync<V1Pod>(key, cancellation)).Value) is { } pod
                && (
                    pod.GetController() is { } owner
                        ? owner.Uid == set.Uid() && !Labels.MatchCluster(pod.Metadata, cluster.Name)
                        : pod.GetAnnotation(Annotations.TemplateHash) is not null
                )
            )
                unlabeled.Add(pod);
        }

        return unlabeled;
    }

    /// <summary>
    /// Prevents the next reconcile from reusing the current observations. It is called when the cluster is not idle.
    /// </summary>
    public void Invalidate(ObjectKey key) => secrets.Invalidate(key);

    public void Forget(ObjectKey key)
    {
        secrets.Forget(key);
        tenants.Forget(key);
        members.Forget(key);
        warnings.Forget(key);
        referencedSecrets.Forget(key);
        caches.PodDryRuns.TryRemove(key, out _);
        volumeAffinity.Forget(key);
    }

    /// <summary>
    /// Returns the members that can be queried. Members of a previous incarnation are excluded, because they belong to
    /// a different cluster.
    /// </summary>
    IEnumerable<(MemberName Name, MemberEndpoint Address)> Reachable(ClusterView view)
    {
        foreach (var pod in view.Pods.Where(pod => pod.Status?.Phase == "Running"))
        {
            if (
                MemberName.FromPodName(view.Name, pod.Metadata.Name) is { } name
                && !view.IsRetired(name)
                && members.EndpointOf(view, name) is { } address
            )
                yield return (name, address);
        }
    }

    sealed record MemberResponse(MemberName Name, MemberEndpoint Address, MemberReport? Report, string? Rejection);

    /// <summary>
    /// Queries all members with the cached token, and retries with a new token on members that reject it. A member does
    /// not recognize tokens that were issued before it restarted. A learner does not recognize tokens that were issued
    /// before it joined.
    /// </summary>
    async Task<IReadOnlyList<MemberResponse>> QueryAllAsync(
        StoreCluster cluster,
        AuthSecrets? secrets,
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> reachable,
        CancellationToken cancellation
    )
    {
        var token = authentication.TokenOf(cluster);
        var responses = await Task.WhenAll(reachable.Select(member => QueryAsync(member.Name, member.Address, token)));
        if (secrets is null || responses.All(response => response.Rejection is null))
            return responses;
        var addresses = Responding(responses).Select(response => response.Address).ToList();
        if (await authentication.LogInAsync(cluster, secrets, addresses, cancellation) is not { } fresh)
            return responses;
        return await Task.WhenAll(
            responses.Select(async one => one.Rejection is null ? one : await QueryAsync(one.Name, one.Address, fresh))
        );

        async Task<MemberResponse> QueryAsync(MemberName name, MemberEndpoint address, string? login)
        {
            var (report, rejection) = await members.ReportAsync(address, login, cancellation);
            return new MemberResponse(name, address, report, rejection);
        }
    }

    /// <summary>
    /// Returns the members that responded. Members that denied access are ordered last, because they may be learners,
    /// and learners do not accept logins.
    /// </summary>
    static IEnumerable<MemberResponse> Responding(IReadOnlyList<MemberResponse> responses) =>
        WithLeader(responses).Concat(responses.Where(response => response.Rejection is not null));

    /// <summary>
    /// Returns the members that know the current leader. The leader is first, followed by the other voters and then the
    /// learners.
    /// </summary>
    static List<MemberResponse> WithLeader(IReadOnlyList<MemberResponse> responses) =>
        [
            .. responses
                .Where(response => response.Report is { Leader: not 0 })
                .OrderBy(response => response.Report!.Learner)
                .ThenByDescending(response => response.Report!.MemberId == response.Report.Leader),
        ];

    /// <summary>
    /// Returns the member list that most voters report, preferring the leader's in a tie. The lists differ only if a
    /// member is misbehaving. Learners do not return a list.
    /// </summary>
    async Task<(MemberList?, IReadOnlyDictionary<MemberName, MemberList?> Dissenting)> ReadMembershipAsync(
        StoreCluster cluster,
        IReadOnlyList<MemberResponse> withLeader,
        CancellationToken cancellation
    )
    {
        var lists = await Task.WhenAll(
            withLeader
                .Where(voter => voter.Report is { Learner: false })
                .Select(async voter =>
                    (voter.Name, List: await ListAsync(cluster, voter, linearizable: true, cancellation))
                )
        );
        var agreed = lists
            .Where(response => response.List is not null)
            .GroupBy(response => response.List!.Text, StringComparer.Ordinal)
            .MaxBy(same => same.Count());
        return (
            agreed?.First().List,
            lists
                .Where(response => response.List?.Text != agreed?.Key)
                .ToDictionary(response => response.Name, response => response.List)
        );
    }

    Task<MemberList?> ListAsync(
        StoreCluster cluster,
        MemberResponse from,
        bool linearizable,
        CancellationToken cancellation
    ) => members.ListAsync(from.Address, authentication.TokenOf(cluster), cluster.Name(), linearizable, cancellation);

    /// <summary>
    /// Returns the voters according to the member with the most up-to-date log, for use when there is no quorum.
    /// </summary>
    async Task<IReadOnlyList<MemberName>> ReadLastKnownVotersAsync(
        StoreCluster cluster,
        IReadOnlyList<MemberResponse> responses,
        CancellationToken cancellation
    )
    {
        var best = responses
            .Where(response => response.Report is { Leader: 0, Learner: false, Rebuilding: false })
            .MaxBy(response => response.Report!.LogEnd);
        var list = best is null ? null : await ListAsync(cluster, best, linearizable: false, cancellation);
        return
        [
            .. (list?.Members ?? [])
                .Where(member => !member.Learner)
                .Select(member => member.Name)
                .OfType<MemberName>(),
        ];
    }
}
