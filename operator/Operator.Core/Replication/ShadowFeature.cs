using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Workload;

namespace Operator.Core.Replication;

/// <summary>Makes a cluster a standby of etcd. Its rules and its status are those of any standby.</summary>
sealed class ShadowFeature : Feature
{
    const string Volume = "etcd-credentials";
    const string CredentialsDirectory = "/etc/store/etcd";
    static readonly string[] Entries = ["ca.crt", "tls.crt", "tls.key", "etcd-root-password"];

    public override IEnumerable<string?> Validate(StoreCluster cluster) =>
        cluster switch
        {
            { Spec.Shadow: null, Status.Replication.Shadow: not null } =>
            [
                "the cluster is a shadow and has not replaced etcd; restore spec.shadow, and set its switchOver before"
                    + " you remove it",
            ],
            // The restored data has no record of the switchover, so members with the flags would not serve it.
            { Spec.Shadow: not null, Status.InPlaceRestore: not null } =>
            [
                "a cluster that has been restored cannot become a shadow; remove spec.shadow",
            ],
            _ => [],
        };

    public override void ConfigureTemplate(PodBuilder pod)
    {
        if (pod.Cluster.Spec.Shadow is not { } shadow)
            return;
        pod.Store.Args.Add($"--shadow-of={string.Join(',', shadow.Endpoints)}");
        if (shadow.RateLimit is { } limit)
            pod.Store.Args.Add($"--shadow-rate-limit={(long)limit.ToResourceQuantity().ToDecimal()}");
        if (shadow.VerificationIntervalSeconds is { } seconds)
            pod.Store.Args.Add($"--shadow-verification-interval={Lifetime.Format(seconds)}");
        // With these and POD_NAME, the store rejects a switchover from the etcd that stores this pod.
        pod.Store.Env =
        [
            .. pod.Store.Env ?? [],
            FieldVariable.Create("POD_NAMESPACE", "metadata.namespace"),
            FieldVariable.Create("POD_UID", "metadata.uid"),
        ];
        if (shadow.CredentialsSecret is not { Name: var secret })
            return;
        // The members must start without the Secret, which may be deleted together with etcd.
        pod.AddVolumes(PodVolumes.Secret(Volume, secret, Entries, optional: true));
        pod.Store.VolumeMounts.Add(PodVolumes.ReadOnly(Volume, CredentialsDirectory));
        pod.Store.Args.Add($"--shadow-credentials-dir={CredentialsDirectory}");
    }
}
