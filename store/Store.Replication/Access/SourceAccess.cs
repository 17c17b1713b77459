using Store.Protocol.Replication;
using Store.Rpc.Security;
using Store.State.Keyspaces;

namespace Store.Replication.Access;

/// <summary>What a member has learned about its source and client certificates.</summary>
public enum CertificateRule
{
    /// <summary>The source is assumed to require a certificate if a shadow is configured with one.</summary>
    Unknown,

    Required,

    /// <summary>The member has a certificate for the source, which does not request it.</summary>
    Unneeded,

    /// <summary>The data was migrated from an etcd that required certificates, which this member must too.</summary>
    Inherited,
}

/// <summary>The settings of a member that determine whether it is more open than its source.</summary>
/// <param name="IsShadow">Whether its flags make it a shadow.</param>
/// <param name="HasCertificate">Whether it has a client certificate for its source.</param>
/// <param name="HasOpenListener">Whether it accepts any client without a certificate.</param>
public sealed record CopySettings(bool IsShadow, bool HasCertificate, bool HasOpenListener);

/// <summary>Describes which clients a member's source admits. An outage of the source changes nothing in it.</summary>
/// <param name="DeniedAfterMs">
/// If etcd has rejected the shadow since it was last in sync, the time of that sync. etcd may have enabled
/// authentication or changed its users, which the shadow cannot read.
/// </param>
public sealed record SourceAccess(CertificateRule Certificate, long? DeniedAfterMs)
{
    public static readonly SourceAccess Unknown = new(CertificateRule.Unknown, DeniedAfterMs: null);

    public ClientRestriction RestrictionOf(ReplicationView replication, CopySettings member)
    {
        var isShadow = replication.Cluster?.IsShadow ?? (member.IsShadow && !replication.HasReplacedEtcd);
        var isStandby = replication.Role == ClusterRole.Standby || replication.Cluster?.Link.Divergence is not null;
        if (isShadow && After(replication.Cluster).DeniedAfterMs is not null)
            return ClientRestriction.LocalUser;
        var needsCertificate = Certificate switch
        {
            CertificateRule.Inherited => true,
            CertificateRule.Required => isShadow || isStandby,
            // A guess must not block the failover of a standby. It queries its primary before it copies the data.
            CertificateRule.Unknown => isShadow && member.HasCertificate,
            _ => false,
        };
        return needsCertificate && member.HasOpenListener ? ClientRestriction.Certificate : ClientRestriction.None;
    }

    /// <summary>Records that etcd has rejected the shadow, or that the shadow has been in sync again since.</summary>
    public SourceAccess After(LinkState? link) =>
        link switch
        {
            { IsShadow: true, Progress.Problem.Reason: ProblemReason.AccessDenied } => this with
            {
                DeniedAfterMs = link.Progress.SyncedTimeMs,
            },
            not null when link.Progress.SyncedTimeMs > DeniedAfterMs => this with { DeniedAfterMs = null },
            _ => this,
        };

    /// <param name="isRequested">The result of the <see cref="CertificateProbe"/>.</param>
    public SourceAccess AfterProbe(bool? isRequested, bool hasCertificate) =>
        this with
        {
            Certificate = isRequested switch
            {
                null => Certificate,
                true => CertificateRule.Required,
                // A certificate that is configured later may mean that the source has begun to require it.
                false => hasCertificate ? CertificateRule.Unneeded : CertificateRule.Unknown,
            },
        };
}
