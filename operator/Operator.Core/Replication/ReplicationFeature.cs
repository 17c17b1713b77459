using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Makes a cluster a standby of another cluster, and promotes it on request.</summary>
sealed class ReplicationFeature : Feature
{
    const string Volume = "replication";
    const string CredentialsDirectory = "/etc/store/replication";
    const string SitesFlag = "--sites=";
    static readonly string[] TlsEntries = ["ca.crt", "tls.crt", "tls.key"];

    public static bool HasSites(V1PodSpec? pod) => SitesOf(pod) is not null;

    /// <summary>Returns whether the spec replaces a URL or a Secret that a pod uses for the other sites.</summary>
    public static bool MayRestoreContact(V1PodSpec? pod, ReplicationSpec spec)
    {
        var mounted = pod?.Volumes?.FirstOrDefault(volume => volume.Name == Volume)?.Projected?.Sources ?? [];
        string?[] secrets = [spec.CredentialsSecret.Name, spec.TlsSecret?.Name];
        return SitesOf(pod)?.Except(PairsOf(spec)).Any() != false
            || !mounted.Select(source => source.Secret?.Name).SequenceEqual(secrets.OfType<string>());
    }

    /// <summary>
    /// Keeps the spec with the sites in effect until the cluster has been observed as detachable after the edit.
    /// Declining restarts would not be enough: a member that is added or repaired would start without the sites, reach
    /// none of them, and report that the cluster is isolated.
    /// </summary>
    public override IEnumerable<string?> Validate(StoreCluster cluster) =>
        cluster is { Spec.Replication: null or { Sites: null }, Status.Replication.Detachable: { } detachable }
        && !(detachable && cluster.Status.ObservedGeneration == cluster.Metadata.Generation)
            ? [LinkRules.SitesRequiredMessage(cluster.IsPrimary)]
            : [];

    public override void ConfigureTemplate(PodBuilder pod)
    {
        if (pod.Cluster.Spec.Replication is not { } spec)
            return;
        List<V1VolumeProjection> sources = [new() { Secret = new() { Name = spec.CredentialsSecret.Name } }];
        // A site's client certificate may not exist until the other site has been created.
        if (spec.TlsSecret is { } tls)
        {
            var items = TlsEntries.Select(entry => new V1KeyToPath { Key = entry, Path = entry }).ToList();
            sources.Add(
                new()
                {
                    Secret = new()
                    {
                        Name = tls.Name,
                        Items = items,
                        Optional = true,
                    },
                }
            );
        }
        pod.AddVolumes(
            new V1Volume
            {
                Name = Volume,
                Projected = new() { Sources = sources, DefaultMode = PodVolumes.SecretMode },
            }
        );
        pod.Store.VolumeMounts.Add(PodVolumes.ReadOnly(Volume, CredentialsDirectory));
        pod.Store.Args.Add($"--replication-credentials-dir={CredentialsDirectory}");
        if (spec.Site is { } name)
            pod.Store.Args.Add($"--site={name}");
        if (spec.Sites is not null)
            pod.Store.Args.Add(SitesFlag + string.Join(',', PairsOf(spec)));
    }

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            Replication = StandbyReport.Build(diagnosis.View) is { } report
                ? report with
                {
                    Message = ReplicationReadyCondition.Evaluate(diagnosis.View)?.Message,
                    Detachable = report.Stage is null ? null : LinkRules.IsDetachable(diagnosis.View),
                }
                : null,
        };

    static IEnumerable<string> PairsOf(ReplicationSpec spec) =>
        (spec.Sites ?? []).SelectMany(site => site.Endpoints, (site, url) => $"{site.Name}={url}");

    static string[]? SitesOf(V1PodSpec? pod) =>
        pod
            ?.Containers?.SelectMany(container => container.Args ?? [])
            .FirstOrDefault(flag => flag.StartsWith(SitesFlag, StringComparison.Ordinal))
            ?[SitesFlag.Length..].Split(',');
}
