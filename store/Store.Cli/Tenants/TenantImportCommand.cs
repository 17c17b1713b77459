using System.CommandLine;
using Grpc.Core;
using Store.Cli.Options;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Tenants;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.Storage;
using Store.Storage.Import;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant import</c>.</summary>
static class TenantImportCommand
{
    const string Description = """
        Load the current keys and leases of an etcd snapshot into a new or empty tenant.

        For example:
          store tenant import shop shop.db

        A tenant that does not exist is created with the default limits. To choose its limits, create it first.
        The tenant is unavailable until the import has ended. If the import is interrupted, run the command again.
        Keys get revisions above the snapshot's, and leases start with their full TTL.
        History, users and roles are not imported.
        A role tenant receives only the keys under its prefix.
        """;

    static readonly Argument<string> Snapshot = new("FILE")
    {
        Description = "Snapshot saved with 'etcdctl snapshot save' or 'store tenant export'.",
    };

    static readonly Option<bool> Replace =
            new("--replace")
            {
                Description = "Delete the tenant's existing keys and leases first. Prompts for confirmation.",
            },
        SkipHashCheck =
            new("--skip-hash-check")
            {
                Description = "Skip the integrity hash check. Required for a database copied from a data directory.",
            };

    public static Command Create() =>
        new Command("import", Description) { TenantCommands.Name, Snapshot }.WithTenantAction(
            RunAsync,
            Replace,
            SkipHashCheck,
            Vocabulary.Yes
        );

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var path = run.Parsed.GetRequiredValue(Snapshot);
        using var archive = SnapshotArchive.Open(path, run.Has(SkipHashCheck) ? HashCheck.Skipped : HashCheck.Required);
        var existing = await run.FindAsync();
        await run.RejectIfMovingAsync(existing);
        var hasKeys = existing is { Keys: > 0, State: TenantState.Active };
        if (hasKeys && !run.Has(Replace))
            throw new ConfigurationException(
                $"tenant {TenantFormat.Name(existing!)} is not empty (keys: {existing!.Keys}); add {Replace.Name} to"
                    + $" delete its keys and leases first"
            );
        var content = Read(archive, path, existing);
        var start = content.Describe(run.Name);
        start.Replace = run.Has(Replace);
        var upload = new TenantUpload(run, start, content);
        await (existing is null ? CreateAsync(run, upload) : upload.CheckAsync());
        if (hasKeys && !run.Confirm($"Delete the existing keys of tenant {TenantFormat.Name(existing!)}?"))
            return run.Decline();
        try
        {
            await ReportAsync(run, await upload.RunAsync(), content, isNew: existing is null);
            return 0;
        }
        catch (Exception e) when (e is ClientException or StorageException)
        {
            throw new ConfigurationException(
                $"the import was interrupted ({e.Message}); the tenant may be unavailable until you run the command"
                    + $" again"
            );
        }
    }

    /// <summary>Reads and validates the whole snapshot.</summary>
    static ImportedBackend Read(SnapshotArchive archive, string path, TenantInfo? tenant)
    {
        var keys = tenant is { IsRoleTenant: true } ? KeySpan.OfPrefix(tenant.Prefix) : KeySpan.All;
        try
        {
            var content = new ImportedBackend(archive.Read, keys);
            if (keys == KeySpan.All && content.HasTenants)
                throw new BackendFormatException(
                    "it is a snapshot of a whole cluster with tenants; use a file from 'store tenant export'"
                );
            return content is { Keys: 0, SkippedKeys: > 0 }
                ? throw new BackendFormatException($"no key has the tenant's prefix {ChangeFormat.Key(keys.From)}")
                : content;
        }
        catch (BackendFormatException e)
        {
            throw new ConfigurationException($"{path}: the snapshot cannot be imported: {e.Message}");
        }
    }

    /// <summary>Creates the tenant, and deletes it again if the snapshot is rejected.</summary>
    static async Task CreateAsync(TenantInvocation run, TenantUpload upload)
    {
        await run.CallAsync((tenants, options) => tenants.CreateAsync(new() { Name = run.Name }, options));
        try
        {
            await upload.CheckAsync();
        }
        catch (ClientException e) when (e.Code is StatusCode.ResourceExhausted or StatusCode.FailedPrecondition)
        {
            await run.CallAsync((tenants, options) => tenants.DeleteAsync(new() { Name = run.Name }, options));
            await run.WaitAsync(tenant => tenant.State != TenantState.Deleting);
            throw;
        }
    }

    static async Task ReportAsync(TenantInvocation run, TenantResponse response, ImportedBackend content, bool isNew)
    {
        var tenant = response.Tenant;
        if (run.IsJson)
            run.WriteJson(response);
        else
            await run.Out.WriteLineAsync(
                $"Imported into {(isNew ? "new " : "")}tenant {TenantFormat.Name(tenant)} at revision"
                    + $" {tenant.Operation.EndRevision} (keys: {tenant.Keys}, leases: {tenant.Leases}, users:"
                    + $" {TenantFormat.Users(tenant)})."
            );
        if (content.SkippedKeys > 0)
            await run.Error.WriteLineAsync($"warning: keys skipped outside the tenant's prefix: {content.SkippedKeys}");
    }
}
