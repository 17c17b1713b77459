using System.CommandLine;
using Store.Cli.Links;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant move</c>.</summary>
sealed class TenantMoveCommand(TenantInvocation run)
{
    readonly LinkClient links = new(run, run.Name);

    string Name => ControlCharacters.Escape(run.Name);

    public static Command Create() =>
        new Command("move", MoveOptions.Description) { TenantCommands.Name }.WithTenantAction(
            run => new TenantMoveCommand(run).RunAsync(),
            MoveOptions.All
        );

    async Task<int> RunAsync()
    {
        var source = MoveOptions.ReadSource(run);
        var tenant = await run.FindAsync();
        // The source may be another one than that of the completed move, so a script must not continue to delete it.
        if (HasArrived(tenant) && tenant!.Keys > 0 && source is not null)
            throw new ConfigurationException(
                $"tenant {Name} has already moved to this cluster and is in use, so nothing was copied"
            );
        var status = source is null
            ? await links.StatusAsync()
            : await links.FollowAsync(source, run.Has(MoveOptions.DryRun));
        if (run.Has(MoveOptions.DryRun))
            return run.Report(status, $"Tenant {Name} can receive {LinkFormat.Source(source)}. Nothing was changed.");
        if (
            tenant?.State == TenantState.Receiving
            && links.LinkIn(status) is null
            && !HasArrived(await run.FindAsync())
        )
            throw new ConfigurationException(
                $"the move of tenant {Name} is not running at this site; start it again at the primary with --from, or"
                    + " if the source no longer has the tenant, serve this copy with:"
                    + $" {run.Commands.Tenant("unfence", run.Name)}"
            );
        if (run.Has(MoveOptions.Cancel))
            return await CancelAsync(status);
        if (links.LinkIn(status) is not null)
            return await ContinueAsync(status);
        return HasArrived(await run.FindAsync())
            ? run.Report(status, $"Tenant {Name} has already moved to this cluster.")
            : throw new ConfigurationException(
                $"tenant {Name} is not moving to this cluster; run the command on the target, and start with --from"
            );
    }

    async Task<int> ContinueAsync(ReplicationStatus status)
    {
        if (run.Has(MoveOptions.Promote))
            status = await links.PromoteAsync(new());
        var isSwitching = links.LinkIn(status)?.Link.Intent == LinkIntent.SwitchOver;
        status = await links.WaitAsync(
            status,
            link => isSwitching ? link.Link.Intent != LinkIntent.SwitchOver : IsInSync(link),
            "the move continues; run the command again to wait for it, or add --cancel"
        );
        return links.LinkIn(status) switch
        {
            null when HasArrived(await run.FindAsync()) => run.Report(
                status,
                $"Tenant {Name} has moved to this cluster. Point its clients here, and then delete it at the source"
                    + (status.Cluster is null ? "." : " once it is Active at the standbys too.")
            ),
            null or { Link.Intent: LinkIntent.CancelMove } => throw new ConfigurationException("the move was canceled"),
            var link when isSwitching => throw new ConfigurationException(
                link.Link.SwitchoverFailure is { } failure
                    ? $"the switchover failed, and the tenant is not served here: {LinkFormat.Problem(failure)}"
                    : "the switchover was canceled"
            ),
            var link => run.Report(
                status,
                $"Tenant {Name} has been copied and follows {LinkFormat.Source(link.Link.Source)} (lag:"
                    + $" {LinkFormat.Lag(link)}).{Environment.NewLine}"
                    + $"To switch over: {run.Commands.Tenant("move", run.Name, "--promote")}"
            ),
        };
    }

    async Task<int> CancelAsync(ReplicationStatus status)
    {
        var isMoving = links.LinkIn(status) is not null;
        if (isMoving)
            status = await links.WaitAsync(
                await links.CancelAsync(remove: true, run.Has(MoveOptions.Force)),
                _ => false,
                "the cancellation continues; add --force if the source is lost"
            );
        // A tenant that the move created is deleted. Waiting for that lets the next command start another move.
        if (HasArrived(await run.WaitAsync(tenant => !isMoving || tenant.State != TenantState.Deleting)))
            throw new ConfigurationException(
                $"tenant {Name} has already moved to this cluster; to undo that, move it back"
            );
        if (isMoving && run.Has(MoveOptions.Force))
            await run.Error.WriteLineAsync(
                "warning: the tenant may still be fenced at the source; if so, run 'store tenant unfence' there"
            );
        return run.Report(
            status,
            isMoving ? $"Canceled the move of tenant {Name}." : $"Tenant {Name} is not moving to this cluster."
        );
    }

    static bool IsInSync(LinkStatus link) =>
        link is { Link: { Stage: LinkStage.Following, Intent: LinkIntent.Follow }, Progress.Problem: null }
        && link.Progress.Revision >= link.Progress.SourceRevision;

    static bool HasArrived(TenantInfo? tenant) =>
        tenant is { State: TenantState.Active, Operation: { State: TenantState.Receiving, Failure: "" } };
}
