using System.Globalization;
using System.Text.RegularExpressions;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Bootstrap;

/// <summary>
/// Identifies the data that a cluster was bootstrapped from, so that spec.bootstrap cannot be changed to another source
/// later.
/// </summary>
static partial class BootstrapSource
{
    /// <summary>The identifiers of a shadow before and after it has replaced etcd.</summary>
    const string Shadow = "shadow",
        FormerShadow = "former-shadow";

    /// <summary>
    /// Returns the identifier of the bootstrap source, or <c>null</c> if the cluster starts empty. The identifier is
    /// recorded in the status before the bootstrap. It omits the endpoints of etcd, because they may change.
    /// </summary>
    public static string? Identify(StoreClusterSpec spec) =>
        spec switch
        {
            { Bootstrap.Restore: { } restore } => StateOf(restore),
            { Shadow: not null } => Shadow,
            _ => null,
        };

    /// <summary>
    /// Returns a fingerprint of the state to restore: its backup set, location and recovery point. Secrets and
    /// endpoints are excluded, because they can change while the backups stay the same.
    /// </summary>
    public static string StateOf(RestoreSpec restore) =>
        Fingerprint.Of(
            string.Join(
                '\n',
                restore.Backup,
                LocationOf(restore.From),
                restore.BackupSetId,
                restore.Time,
                restore.Revision?.ToString(CultureInfo.InvariantCulture),
                StripSignature(restore.Snapshot?.Url),
                LocationOf(restore.Snapshot?.From),
                restore.Snapshot?.Path
            )
                // These are appended only if they are set, so that the fingerprints of version 0.1.0 stay valid.
                + (restore.FromSecond == true ? "\nsecond" : "")
                + (restore.LocationAsOf is { } asOf ? $"\nas of {asOf}" : "")
                + (restore.ClusterName is { } name ? $"\nof {name}" : "")
        );

    static string? LocationOf(BackupTargetSpec? target) =>
        target switch
        {
            { S3: { } bucket } => $"s3://{bucket.Bucket}/{bucket.Prefix}",
            { Azure: { Account: { } account } container } =>
                $"azblob://{account}@{container.Container}/{container.Prefix}",
            { Azure: { } container } => $"azblob://{container.Container}/{container.Prefix}",
            { Gcs: { } bucket } => $"gs://{bucket.Bucket}/{bucket.Prefix}",
            { Volume: { } volume } => volume.ClaimName,
            _ => null,
        };

    /// <summary>
    /// Removes the signature from a signed URL, because the signature changes each time the URL is generated. Other
    /// query parameters are preserved, because they may identify the file.
    /// </summary>
    static string? StripSignature(string? url)
    {
        if (url?.Split('?', 2) is not [var file, var query])
            return url;
        var kept = string.Join('&', query.Split('&').Where(parameter => !SignatureParameter().IsMatch(parameter)));
        return kept.Length == 0 ? file : $"{file}?{kept}";
    }

    /// <summary>Matches a query parameter that is part of an Amazon, Google, Alibaba or Azure URL signature.</summary>
    [GeneratedRegex(
        "(?i)^(x-(amz|goog|oss)-[^=]*|(aws|oss)accesskeyid|googleaccessid|key-pair-id|policy|signature|expires|saoid"
            + "|scid|sdd|se|si|sig|sip|ske|skoid|sks|skt|sktid|skv|sp|spr|sr|srt|ss|st|suoid|sv)=",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking
    )]
    private static partial Regex SignatureParameter();

    public static bool Matches(StoreClusterSpec spec, string? recorded) =>
        (recorded == FormerShadow ? Shadow : recorded) == Identify(spec);

    /// <summary>Returns the identifier to record. The PVCs get it too, so a switchover outlasts the status.</summary>
    public static string? Next(ClusterView view) =>
        view is { Status.Bootstrap: Shadow, Replication.Role: StoreRole.Primary }
            ? FormerShadow
            : view.Status.Bootstrap;

    /// <summary>
    /// Returns why retained data is probably not what the spec means, or <c>null</c>. After a trial migration, for
    /// example, etcd has accepted further writes, which a cluster that resumed from the trial would never receive.
    /// </summary>
    public static string? FindConflict(StoreClusterSpec spec, string? recorded) =>
        (spec.Shadow, recorded) switch
        {
            (null, Shadow) => "which is a shadow of etcd. To resume from them, set spec.shadow",
            ({ SwitchOver: false }, not Shadow) => "which cannot follow etcd. To resume from them, remove spec.shadow",
            _ => null,
        };

    /// <summary>
    /// Returns an error if spec.bootstrap differs from the recorded source. A CEL rule cannot check this, because it
    /// can compare only with the previous spec. It could not distinguish a new source from the original source being
    /// added again by a Helm rollback, which is harmless.
    /// </summary>
    public static string? Check(StoreCluster cluster)
    {
        // A StoreRestore clears bootstrapTime until the restored cluster has bootstrapped.
        var isBootstrapped = cluster.Status is not { BootstrappedAt: null, InPlaceRestore: null };
        if (
            cluster.Status?.ClusterToken is null
            || Matches(cluster.Spec, cluster.Status.Bootstrap)
            || (Identify(cluster.Spec) is null && isBootstrapped)
        )
            return null;
        return cluster.Spec.Shadow is null
            ? "spec.bootstrap differs from the source that this cluster was created from; revert the change, or create"
                + " another StoreCluster"
            : "this cluster has its own data and cannot become a shadow; remove spec.shadow, and create another"
                + " StoreCluster for the shadow";
    }
}
