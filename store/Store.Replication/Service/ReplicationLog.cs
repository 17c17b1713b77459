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
        if (now.Role != before.Role || now.Record.Epochs.Count != before.Record.Epochs.Count)
            RoleChanged(logger, now.Role, now.Record.Epochs.LastOrDefault()?.Number ?? 0, view.Revision.Value);
        foreach (var (id, link) in now.Links)
        {
            var old = before.Links.GetValueOrDefault(id);
            var tenant = view.Auth.Tenants.Find(id)?.Name ?? "";
            if (link.Link.Stage != old?.Link.Stage || link.Link.Intent != old.Link.Intent)
                LinkChanged(logger, tenant, link.Link.Stage, link.Link.Intent, link.Progress.Revision);
            if (link.Progress.Problem is { } problem && problem.Reason != old?.Progress.Problem?.Reason)
                Blocked(logger, tenant, problem.Reason, problem.Message);
            else if (link.Progress.Problem is null && old?.Progress.Problem is not null)
                Resumed(logger, tenant);
            if (link.Link.SwitchoverFailure is { } failure && !failure.Equals(old?.Link.SwitchoverFailure))
                SwitchoverFailed(logger, tenant, failure.Message);
        }
    }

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
