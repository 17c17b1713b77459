using Microsoft.Extensions.Logging;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Views;

namespace Store.Replication.Service;

/// <summary>
/// Logs changes of the role and the links. They are derived from the replicated state, so every member logs the same
/// events.
/// </summary>
static partial class ReplicationLog
{
    public static void LogChanges(ILogger logger, ReplicationView before, StateView view)
    {
        var now = view.Replication;
        if (now.Role != before.Role || now.Latest?.Id != before.Latest?.Id)
            RoleChanged(logger, now.Role, now.Latest?.Number ?? 0, view.Revision.Value);
        foreach (var (id, link) in now.Links)
        {
            var old = before.Links.GetValueOrDefault(id);
            var tenant = view.Auth.Tenants.Find(id)?.Name ?? "";
            if (link.Link.Stage != old?.Link.Stage || link.Link.Intent != old.Link.Intent)
                LinkChanged(logger, tenant, link.Link.Stage, link.Link.Intent, link.Progress.Revision);
            if (link.Link.Copy is { } copy && old?.Link.Copy is null)
                Copying(logger, copy.Source.Site, ReasonForCopy(link), copy.IsStaged);
            if (link.Problem is { } problem && problem.Reason != old?.Problem?.Reason)
                Blocked(logger, tenant, problem.Reason, problem.Message);
            else if (link.Problem is null && old?.Problem is not null)
                Resumed(logger, tenant);
            if (link.Link.SwitchoverFailure is { } failure && !failure.Equals(old?.Link.SwitchoverFailure))
                SwitchoverFailed(logger, tenant, failure.Message);
        }
    }

    static string ReasonForCopy(LinkState link) =>
        link.Link switch
        {
            { Consent: not null } => "an administrator has requested it",
            { Copy.Source.Epochs: [.., { Cause: EpochCause.NewTimeline }] } when link.IsStaging => "etcd was restored",
            { Stage: LinkStage.Copying } => "this cluster has no complete data",
            _ => $"the primary no longer has the history after revision {link.Progress.Revision}",
        };

    [LoggerMessage(Level = LogLevel.Information, Message = "copying the primary")]
    static partial void Copying(ILogger logger, string site, string reason, bool keepsData);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "waiting for the other sites before serving; restore contact, or run 'store standby resume' if none"
            + " of them was promoted"
    )]
    public static partial void WaitingForSites(ILogger logger, string error);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "serving as the primary without contact with every site; check that no other is a primary"
    )]
    public static partial void ServingUnconfirmed(ILogger logger, double timeoutSeconds);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the data belongs to another site, so this member accepts no writes; correct --site, or use a new"
            + " data directory if this one is a copy"
    )]
    public static partial void WrongSite(ILogger logger, string siteOfData, string siteOfMember);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the cluster has other sites, but this member cannot check whether one was promoted; start it with"
            + " --sites, or run 'store standby detach' if they are retired"
    )]
    public static partial void SitesMissing(ILogger logger, string site);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the cluster has its own data, so it cannot become a shadow and this member accepts no writes; remove"
            + " --shadow-of, or use a new data directory"
    )]
    public static partial void NotAShadow(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "this cluster has replaced etcd; remove --shadow-of")]
    public static partial void NoLongerAShadow(ILogger logger);

    [LoggerMessage(Level = LogLevel.Warning, Message = "replication failed unexpectedly; retrying")]
    public static partial void WorkerFailed(ILogger logger, Exception exception);

    [LoggerMessage(Level = LogLevel.Information, Message = "cluster role changed")]
    static partial void RoleChanged(ILogger logger, ClusterRole role, ulong epoch, long revision);

    [LoggerMessage(Level = LogLevel.Information, Message = "replication link changed")]
    static partial void LinkChanged(ILogger logger, string tenant, LinkStage stage, LinkIntent intent, long revision);

    [LoggerMessage(Level = LogLevel.Warning, Message = "replication is blocked")]
    static partial void Blocked(ILogger logger, string tenant, ProblemReason reason, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "replication resumed")]
    static partial void Resumed(ILogger logger, string tenant);

    [LoggerMessage(Level = LogLevel.Warning, Message = "switchover failed and is being canceled")]
    static partial void SwitchoverFailed(ILogger logger, string tenant, string error);
}
