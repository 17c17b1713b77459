using System.CommandLine;
using Store.Backup.Backups;
using Store.Backup.Catalog;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.State.EtcdFormat;
using Store.State.Views;
using Store.Storage;
using Store.Storage.Files;
using Store.Storage.Import;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>
/// Implements <c>store snapshot export</c>. It restores the backups to a temporary data directory and saves a snapshot
/// of that, so the file has exactly the keys, leases, users and revision that a restored member would serve.
/// </summary>
static class ExportCommand
{
    const string Description = """
        Write an etcd snapshot file from the agent's backups, without a running member.
        The file contains the keys, leases, users and roles of the recovery point, and is not encrypted. Its
        revision is above those of the backups and of earlier exports, and is marked as compacted, so that watchers
        resync.
        """;

    static readonly Argument<string> Output = new("FILE") { Description = "Snapshot file to create." };

    static readonly Option<string> Tenant = Value(
        "--tenant",
        "NAME",
        "Export only this tenant's keys and leases, under the names that it uses."
    );

    public static Command Create()
    {
        var export = new Command("export", Description) { Output }
            .WithOptions([.. BackupSource.Selection, Tenant, RevisionOptions.Bump, RevisionOptions.Above])
            .WithOptions(ObjectStoreOptions.ForReading);
        export.SetAction(async parsed => Console.WriteLine(await RunAsync(parsed)));
        return export;
    }

    static async Task<string> RunAsync(ParseResult parsed)
    {
        var format = parsed.GetFormat();
        var file = ReadOutput(parsed);
        var backups = BackupSource.FromOptions(parsed)
            ?? throw new ConfigurationException("--location is required; it specifies the agent's backups");
        var options = RevisionOptions.Read(parsed);
        if (options.BumpRevision == 0)
            throw new ConfigurationException(
                "--bump-revision must be greater than 0, because clients may have observed writes that the file lacks"
            );
        var (restored, plan) = await WriteAsync(file, backups, options, parsed.GetValue(Tenant));
        if (restored.Tenants > 0 && !parsed.IsSpecified(Tenant))
            await Console.Error.WriteLineAsync(
                $"warning: etcd has no tenants, so it shows the keys of {restored.Tenants} tenants with prefixes and"
                    + " does not serve their clients; export each of them to its own file with --tenant"
            );
        using var snapshot = SnapshotArchive.Open(file, HashCheck.Required);
        return format == "simple"
            ? $"{SnapshotReport.Describe(plan)}\nexported {file}; the revision was {restored.SnapshotRevision} and is"
                + $" now {restored.Revision}"
            : SnapshotReport.Write(snapshot.Status() with { Revision = restored.Revision.Value }, format);
    }

    static string ReadOutput(ParseResult parsed) =>
        parsed.GetRequiredValue(Output) is var file && file is not "" && !Path.Exists(file)
            ? Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(file)))
                ? file
                : throw new ConfigurationException($"the directory of {file} does not exist; create it first")
            : throw new ConfigurationException($"cannot create '{file}'; specify a file that does not exist yet");

    static async Task<(RestoredState Restored, RecoveryPlan Plan)> WriteAsync(
        string file,
        BackupSource backups,
        RestoreOptions options,
        string? tenant
    )
    {
        var work = Path.GetFullPath(file) + ".exporting";
        var (state, unfinished) = (Path.Combine(work, "state"), Path.Combine(work, "snapshot.db"));
        StagedDataDirectory? staged = null;
        try
        {
            Remove(work);
            PrivateFile.CreateDirectory(work);
            var result = await backups.RestoreAsync(
                state,
                content => AboveAllBackups(options, content),
                (read, complete) => (staged = Restore(read, complete, state)).Restored
            );
            using var view = staged!.State.View.Pin();
            await SnapshotImage.SaveAsync(BucketsOf(view, tenant), unfinished);
            Disk.Rename(unfinished, Path.GetFullPath(file));
            return result;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or BackendFormatException)
        {
            throw new StorageException($"cannot export {file}: {e.Message}", e);
        }
        finally
        {
            staged?.Dispose();
            Remove(work);
        }
    }

    /// <summary>Clients may have observed the revisions of a later backup set, or of an earlier export.</summary>
    static RestoreOptions AboveAllBackups(RestoreOptions options, CatalogContent content) =>
        options with
        {
            AboveRevision = Math.Max(options.AboveRevision, content.Backups.Max(backup => backup.To)),
            NowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        };

    static StagedDataDirectory Restore(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options, string path)
    {
        // Every tool that restores a snapshot replaces its members, so the default member will do.
        var (clusterId, self, members) = InitialMembership.FromOptions(CommandLine.Read([]));
        var first = InitialMembership.Entries(members);
        // An attempt with a damaged backup may have preceded this one.
        Remove(path);
        return StagedDataDirectory.Create(read, path, walDirectory: null, new(clusterId, self), first, options);
    }

    static IReadOnlyList<BackendBucket> BucketsOf(PinnedView view, string? tenant) =>
        tenant is null
            ? EtcdBackend.Buckets(view)
            : view.View.Auth.Tenants.Find(tenant) switch
            {
                null => throw new ConfigurationException(
                    $"the tenant {tenant} does not exist at the recovery point; check its name and --at"
                ),
                { IsFenced: true } => throw new ConfigurationException(
                    $"the tenant {tenant} has an unfinished operation at the recovery point; specify an earlier --at"
                ),
                var found => TenantBackend.Buckets(view, found),
            };

    static void Remove(string directory)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }
}
