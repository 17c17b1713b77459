using System.Globalization;
using System.Text.RegularExpressions;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>Identifies the data that a cluster was bootstrapped from, so that spec.bootstrap cannot name other data
/// later.</summary>
static partial class BootstrapLatch
{
    /// <summary>Names what a cluster begins with, to be latched before it does; null where it begins empty. An etcd may
    /// move while it is followed.</summary>
    public static string? Latch(StoreClusterSpec spec) =>
        spec.Bootstrap switch
        {
            { Restore: { } restore } => StateOf(restore),
            { Etcd: not null } => "etcd",
            _ => null,
        };

    /// <summary>Names the state that a restore brings: whose it is, and where it lies. Secrets and addresses change
    /// while the backups stay the same.</summary>
    public static string StateOf(RestoreSpec restore) =>
        Fingerprint.Of(
            string.Join(
                '\n',
                restore.Backup,
                PlaceOf(restore.From),
                restore.BackupSetId,
                restore.Time,
                restore.Revision?.ToString(CultureInfo.InvariantCulture),
                Unsigned(restore.Snapshot?.Url),
                PlaceOf(restore.Snapshot?.From),
                restore.Snapshot?.Path
            )
        );

    static string? PlaceOf(BackupTargetSpec? target) =>
        target switch
        {
            { S3: { } bucket } => $"s3://{bucket.Bucket}/{bucket.Prefix}",
            { Azure: { Account: { } account } container } =>
                $"azblob://{account}@{container.Container}/{container.Prefix}",
            { Azure: { } container } => $"azblob://{container.Container}/{container.Prefix}",
            { Volume: { } volume } => volume.ClaimName,
            _ => null,
        };

    /// <summary>A URL without its signature, which is another one each time. What else is in its query may name the
    /// file.</summary>
    static string? Unsigned(string? url)
    {
        if (url?.Split('?', 2) is not [var file, var query])
            return url;
        var kept = string.Join('&', query.Split('&').Where(parameter => !OfSignature().IsMatch(parameter)));
        return kept.Length == 0 ? file : $"{file}?{kept}";
    }

    /// <summary>A parameter that signs: of Amazon, Google or Alibaba, or one of Azure's short ones.</summary>
    [GeneratedRegex(
        "(?i)^(x-(amz|goog|oss)-[^=]*|(aws|oss)accesskeyid|googleaccessid|key-pair-id|policy|signature|expires|saoid"
            + "|scid|sdd|se|si|sig|sip|ske|skoid|sks|skt|sktid|skv|sp|spr|sr|srt|ss|st|suoid|sv)=",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking
    )]
    private static partial Regex OfSignature();

    public static bool IsLatched(StoreClusterSpec spec, string? latched) => latched == Latch(spec);

    /// <summary>CEL sees only the previous spec. It cannot tell a source that a Helm rollback adds again, which is
    /// harmless, from a new one.</summary>
    public static string? Check(StoreCluster cluster)
    {
        // A StoreRestore clears formationTime until its epoch has bootstrapped.
        var isBootstrapped = cluster.Status is not { FormedAt: null, Restoration: null };
        return
            cluster.Status?.ClusterToken is null
            || IsLatched(cluster.Spec, cluster.Status.Bootstrap)
            || (Latch(cluster.Spec) is null && isBootstrapped)
            ? null
            : "spec.bootstrap differs from the source that this cluster was created with; revert it, or create another"
                + " StoreCluster";
    }
}
