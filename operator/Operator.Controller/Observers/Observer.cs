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
using Operator.Core.Restore;
using Operator.Core.Tls;

namespace Operator.Controller.Observers;

/// <summary>Gathers one <see cref="ClusterView"/>: the caches, and what the members answer now.</summary>
/// <param name="neighbours">Null where no NetworkPolicies are kept.</param>
sealed class Observer(
    KubeApi api,
    Caches caches,
    MemberClient members,
    AgentClient agents,
    AuthObserver authentication,
    HandshakeProbe handshakes,
    string defaultImage,
    TimeProvider time,
    PlatformPolicy platform,
    NetworkPolicyPeers? neighbours = null
)
{
    readonly CertificateObserver secrets = new(api);
    readonly WarningEventObserver warnings = new(api);
    readonly PodMonitorObserver monitors = new(api);
    readonly ReferencedSecretObserver named = new(api);
    readonly VolumeAffinityObserver homes = new(api);

    public async Task<ClusterView> ObserveAsync(StoreCluster cluster, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(cluster);
        var pods = caches.MembersPods(key);
        var (claims, unlabelled) = cluster.Status?.ClusterToken is null
            ? await ClaimsNowAsync(key, cancellation)
            : (caches.Claims.OwnedBy(key), await UnlabelledClaimsAsync(cluster, cancellation));
        var approved = caches
            .RestoresOf(key)
            .Where(restore => restore.Status is { Phase: StoreRestoreStatus.Restoring or StoreRestoreStatus.Joining })
            .OrderByDescending(restore => restore.Status!.EpochAfter)
            .ThenBy(restore => restore.Metadata.Name, StringComparer.Ordinal)
            .FirstOrDefault();
        var view = AcceptedSpec.Of(
            new ClusterView
            {
                Cluster = cluster,
                Features = Planner.Features,
                ObservedAt = DateTime.UnixEpoch.AddSeconds(time.GetUtcNow().ToUnixTimeSeconds()),
                DefaultImage = defaultImage,
                StatefulSets = caches.StatefulSets.OwnedBy(key),
                Revisions = caches.Revisions.OwnedBy(key),
                Pods = pods,
                Claims = claims,
                UnlabelledClaims = unlabelled,
                UnlabelledPods = await UnlabelledPodsAsync(key, cancellation),
                Services = caches.Services.OwnedBy(key),
                Budgets = caches.Budgets.OwnedBy(key),
                Platform = platform,
                Unreadable = caches.UnreadableOf(key),
            }
                .With(caches.Trials.GetValueOrDefault(key))
                .With(new NetworkObservation { Policies = caches.NetworkPolicies.OwnedBy(key), Peers = neighbours })
                .With(
                    new BootstrapObservation
                    {
                        SourceBackup = cluster.Spec.Bootstrap?.Restore?.Backup is { } backup
                            ? caches.Backups.Get(new ObjectKey(key.Namespace, backup))
                            : null,
                    }
                )
                .With(
                    new RestoreObservation
                    {
                        Approved = approved,
                        VolumeAcceptedAt = caches.AcceptedVolumes.TryGetValue(key, out var accepted) ? accepted : null,
                    }
                )
        );
        // What follows asks for what that spec names.
        cluster = view.Cluster;
        view = await secrets.AddToAsync(view, cancellation);
        view = await monitors.AddToAsync(view, cancellation);
        view = await named.AddToAsync(view, cancellation);
        var passwords = await authentication.ReadSecretsAsync(view, cancellation);
        view = view with { Secrets = [.. view.Secrets.UnionBy(passwords?.Own ?? [], secret => secret.Metadata.Name)] };
        var responses = await QueryAllAsync(cluster, passwords, [.. Reachable(view)], cancellation);
        var voters = Able(responses);
        var (membership, dissenting) = await ReadMembershipAsync(cluster, voters, cancellation);
        var heard = view with
        {
            Reports = responses
                .Where(response => response.Report is not null)
                .ToDictionary(response => response.Name, response => response.Report!),
            Refusals = responses
                .Where(response => response.Refusal is not null)
                .ToDictionary(response => response.Name, response => response.Refusal!),
            Membership = membership,
            Remembered =
                view is { Formed: true, Status.Voters: null } && membership is null
                    ? await ReadRememberedAsync(cluster, responses, cancellation)
                    : [],
            Dissenting = dissenting,
            WarningEvents = await warnings.OfAsync(view, cancellation),
            VolumeNodes = await homes.OfAsync(view, cancellation),
        };
        var responding = Responding(responses).Select(response => (response.Name, response.Address));
        var current = pods.Where(pod => !view.IsRetired(MemberName.OfPod(key.Name, pod.Metadata.Name)));
        return heard
            .With(
                passwords is null
                    ? null
                    : await authentication.ViewAsync(heard, passwords, [.. responding], cancellation)
            )
            .With(view.Tls with { Handshakes = await handshakes.ProbeAsync(view, cancellation) })
            .With(view.Formed ? null : await agents.EtcdCopyAsync(pods, cancellation))
            .With(view.Backup with { Agents = await agents.AllAsync(key, [.. current], cancellation) });
    }

    /// <summary>Whether a new cluster begins empty is decided by the volumes that are there, and a watch may lag. Nor
    /// does it see claims that somebody has made anew without labels.</summary>
    async Task<(
        IReadOnlyList<V1PersistentVolumeClaim> Labelled,
        IReadOnlyList<V1PersistentVolumeClaim> Others
    )> ClaimsNowAsync(ObjectKey key, CancellationToken cancellation)
    {
        // No label can say so long a name, and asking for it would be an error. The planner says what is wrong.
        const int labelMax = 63;
        if (key.Name.Length > labelMax)
            return ([], []);
        var response = await api.ListAsync<V1PersistentVolumeClaim>(
            key.Namespace,
            labels: null,
            fields: null,
            cancellation
        );
        // A namespace may have more of them than one pass reads.
        if (response.Value is null)
            response = await api.ListManagedAsync<V1PersistentVolumeClaim>(key, cancellation);
        var claims = response.Value?.Items ?? throw new HttpRequestException($"{response.Error}");
        var labelled = claims.ToLookup(claim => Labels.AreOn(claim.Metadata, key.Name));
        return (
            [.. labelled[true]],
            [.. labelled[false].Where(claim => ReservedNames.Contains(key.Name, claim.Name()))]
        );
    }

    /// <summary>Of members whose volume claim no watch tells of as theirs.</summary>
    async Task<IReadOnlyList<V1PersistentVolumeClaim>> UnlabelledClaimsAsync(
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
        var unlabelled = new List<V1PersistentVolumeClaim>();
        foreach (var member in members)
        {
            var name = new ObjectKey(key.Namespace, member.Claim);
            var claim = caches.Claims.Get(name)
                ?? (await api.GetAsync<V1PersistentVolumeClaim>(name, cancellation)).Value;
            if (claim is not null && !Labels.AreOn(claim.Metadata, key.Name))
                unlabelled.Add(claim);
        }

        return unlabelled;
    }

    async Task<IReadOnlyList<V1Pod>> UnlabelledPodsAsync(ObjectKey cluster, CancellationToken cancellation)
    {
        var running = caches
            .StatefulSets.OwnedBy(cluster)
            .Where(set => set.Spec.Replicas != 0 && MemberName.Parse(cluster.Name, set.Metadata.Name) is not null)
            .Take(MemberList.MaxMembers);
        var unlabelled = new List<V1Pod>();
        foreach (var set in running)
        {
            var key = new ObjectKey(cluster.Namespace, $"{set.Metadata.Name}-0");
            // The StatefulSet releases a pod that has lost the member label, and adopts it when the label is back.
            if (
                (caches.Pods.Get(key) ?? (await api.GetAsync<V1Pod>(key, cancellation)).Value) is { } pod
                && (
                    pod.GetController() is { } owner
                        ? owner.Uid == set.Uid() && !Labels.AreOn(pod.Metadata, cluster.Name)
                        : pod.GetAnnotation(Annotations.Render) is not null
                )
            )
                unlabelled.Add(pod);
        }

        return unlabelled;
    }

    /// <summary>The cluster is not idle: the next reconcile must not reuse what this one observed.</summary>
    public void Invalidate(ObjectKey key) => secrets.Invalidate(key);

    public void Forget(ObjectKey key)
    {
        secrets.Forget(key);
        members.Forget(key);
        warnings.Forget(key);
        named.Forget(key);
        caches.Trials.TryRemove(key, out _);
        caches.AcceptedVolumes.TryRemove(key, out _);
        homes.Forget(key);
    }

    /// <summary>Members of a former epoch are not asked: what they say is of another cluster.</summary>
    IEnumerable<(MemberName Name, MemberEndpoint Address)> Reachable(ClusterView view)
    {
        foreach (var pod in view.Pods.Where(pod => pod.Status?.Phase == "Running"))
        {
            if (
                MemberName.OfPod(view.Name, pod.Metadata.Name) is { } name
                && !view.IsRetired(name)
                && members.EndpointOf(view, name) is { } address
            )
                yield return (name, address);
        }
    }

    sealed record MemberResponse(MemberName Name, MemberEndpoint Address, MemberReport? Report, string? Refusal);

    /// <summary>With the token of an earlier login; those who do not know it (any more) are asked again with that of a
    /// new one. A member knows no token from before its restart, and a learner none from before it was there.</summary>
    async Task<IReadOnlyList<MemberResponse>> QueryAllAsync(
        StoreCluster cluster,
        AuthSecrets? secrets,
        IReadOnlyList<(MemberName Name, MemberEndpoint Address)> reachable,
        CancellationToken cancellation
    )
    {
        var token = authentication.TokenOf(cluster);
        var responses = await Task.WhenAll(reachable.Select(member => QueryAsync(member.Name, member.Address, token)));
        if (secrets is null || responses.All(response => response.Refusal is null))
            return responses;
        var addresses = Responding(responses).Select(response => response.Address).ToList();
        if (await authentication.LogInAsync(cluster, secrets, addresses, cancellation) is not { } fresh)
            return responses;
        return await Task.WhenAll(
            responses.Select(async one => one.Refusal is null ? one : await QueryAsync(one.Name, one.Address, fresh))
        );

        async Task<MemberResponse> QueryAsync(MemberName name, MemberEndpoint address, string? login)
        {
            var (report, refusal) = await members.ReportAsync(address, login, cancellation);
            return new MemberResponse(name, address, report, refusal);
        }
    }

    /// <summary>Those that reject the operator come last: one may be a learner, which takes no logins.</summary>
    static IEnumerable<MemberResponse> Responding(IReadOnlyList<MemberResponse> responses) =>
        Able(responses).Concat(responses.Where(response => response.Refusal is not null));

    /// <summary>Those who know a leader: voters first, and of them the leader.</summary>
    static List<MemberResponse> Able(IReadOnlyList<MemberResponse> responses) =>
        [
            .. responses
                .Where(response => response.Report is { Leader: not 0 })
                .OrderBy(response => response.Report!.Learner)
                .ThenByDescending(response => response.Report!.MemberId == response.Report.Leader),
        ];

    /// <summary>What most voters say; where as many say something else, what the leader says. They differ only when one
    /// of them lies. Learners give no list.</summary>
    async Task<(MemberList?, IReadOnlyDictionary<MemberName, MemberList?> Dissenting)> ReadMembershipAsync(
        StoreCluster cluster,
        IReadOnlyList<MemberResponse> able,
        CancellationToken cancellation
    )
    {
        var lists = await Task.WhenAll(
            able.Where(voter => voter.Report is { Learner: false })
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

    /// <summary>By the one whose log goes furthest.</summary>
    async Task<IReadOnlyList<MemberName>> ReadRememberedAsync(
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
