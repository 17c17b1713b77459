using System.CommandLine;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Protocol;
using Store.Protocol.Tenants;
using Store.Telemetry.Logging;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant restore</c>.</summary>
static class TenantRewindCommand
{
    const string Description = """
        Restore a tenant to a point in time, while the other tenants keep running.

        For example:
          store tenant restore shop --at 10m

        The command prints the plan and prompts for confirmation. The tenant is unavailable during the restore, which
        continues if the command is interrupted. Keys that were created later are deleted.
        WHEN is a revision (48212), an age (10m, 2h, 3d) or a time (20:34, 2026-11-27T20:34; append Z for UTC).
        Older points in time are read from backups if a backup agent (store agent) is connected to the member.
        """;

    /// <summary>The member may have to read a backup twice before it responds.</summary>
    static readonly TimeSpan PlanTimeout = TimeSpan.FromMinutes(25);

    static readonly Option<string> At = Vocabulary.At("Point in time to restore to. Required.");

    static readonly Option<bool> DryRun = new("--dry-run") { Description = "Print the plan and exit without writing." };

    public static Command Create() =>
        new Command("restore", Description) { TenantCommands.Name }.WithTenantAction(
            RunAsync,
            At,
            DryRun,
            Vocabulary.Yes
        );

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var request = new TenantRestoreRequest
        {
            Name = run.Name,
            To = run.GetRequiredPointInTime(At),
            Token = Guid.NewGuid().ToString(),
            DryRun = run.Has(DryRun) || !run.Has(Vocabulary.Yes),
        };
        if (run.IsJson && request.DryRun && !run.Has(DryRun))
            throw new ConfigurationException("-o json requires --yes or --dry-run");
        await run.RejectIfMovingAsync((await run.GetAsync()).Tenant);
        var response = await SendAsync(run, request);
        if (!run.IsJson)
            await run.Out.WriteLineAsync(Describe(response.Plan, response.Tenant, request.DryRun));
        else if (request.DryRun)
            run.WriteJson(response);
        if (run.Has(DryRun))
            return 0;
        if (request.DryRun)
        {
            if (!run.Confirm("The tenant is unavailable until the restore has ended. Restore it?"))
            {
                await run.Out.WriteLineAsync("Nothing was written.");
                return 1;
            }
            // An age such as 10m would select a later revision by now.
            request.To = new() { Revision = response.Plan.To.Revision };
            request.DryRun = false;
            response = await SendAsync(run, request);
        }
        return await WaitAsync(run, request.Token, response);
    }

    static Task<TenantResponse> SendAsync(TenantInvocation run, TenantRestoreRequest request) =>
        run.Connection.Member.InvokeAsync(
            (channel, headers) =>
                new TenantService.TenantServiceClient(channel)
                    .RestoreAsync(request, headers, DateTime.UtcNow + PlanTimeout)
                    .ResponseAsync,
            CancellationToken.None
        );

    static string Describe(TenantRestorePlan plan, TenantInfo tenant, bool isDryRun)
    {
        var quota = tenant.EffectiveLimits.QuotaBytes;
        string?[] lines =
        [
            $"Restore tenant {TenantFormat.Name(tenant)} to revision {TimeFormat.Format(plan.To)}:"
                + $" {plan.Recreated} to recreate, {plan.Changed} to change, {plan.Deleted} to delete.",
            plan.Expired > 0 ? $"Keys that are not restored because their lease has expired: {plan.Expired}." : null,
            quota > 0 && plan.UsedBytes > quota
                ? $"The tenant will use {ByteSize.FormatBinary(plan.UsedBytes)}, which exceeds its quota. It cannot"
                    + $" create keys until the quota is raised."
                : null,
            isDryRun && tenant.State != TenantState.Active ? "This replaces the running restore or import." : null,
        ];
        return string.Join(Environment.NewLine, lines.OfType<string>());
    }

    static async Task<int> WaitAsync(TenantInvocation run, string token, TenantResponse response)
    {
        var plan = response.Plan;
        var progress = new ProgressPrinter(run.Error);
        var tenant = await run.WaitAsync(current =>
        {
            if (current.Operation is not { EndRevision: 0 } running || running.Token != token)
                return true;
            progress.Report(
                running.Failure.Length > 0
                    ? $"Rolling back: {ControlCharacters.Escape(running.Failure)}"
                    : $"Restored {running.ChangedKeys} of {plan.Recreated + plan.Changed + plan.Deleted} keys."
            );
            return false;
        });
        if (tenant?.Operation is not { } ended || ended.Token != token)
            throw new ConfigurationException(
                $"another operation has replaced the restore; run: {run.Commands.Tenant("show", run.Name)}"
            );
        if (ended.Failure.Length > 0)
            throw new ConfigurationException(
                $"the restore failed and was rolled back: {ControlCharacters.Escape(ended.Failure)}"
            );
        if (run.IsJson)
            run.WriteJson(new TenantResponse(response) { Tenant = tenant });
        else
            await run.Out.WriteLineAsync(
                $"Restored at revision {ended.EndRevision}. To undo:"
                    + $" {run.Commands.Tenant("restore", run.Name, $"--at {ended.StartRevision}")}"
            );
        return 0;
    }
}
