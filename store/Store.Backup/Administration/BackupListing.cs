using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Client;
using Store.Protocol.Backup;

namespace Store.Backup.Administration;

/// <summary>Describes backups: each full one, and runs of incremental ones that have the same status.</summary>
static class BackupListing
{
    public static async Task<AdministerResponse> ListAsync(
        ManagedLocation location,
        AdministerRequest request,
        CancellationToken cancellationToken
    )
    {
        var content = await location.ReadAsync(request, cancellationToken);
        var result = await DescribeAsync(location, content, [.. content.All], cancellationToken);
        result.Problems.Add(ProblemsOf(content));
        result.Summary = Count([.. content.All]);
        return result;
    }

    /// <summary>Describes some backups of the content.</summary>
    /// <param name="records">The results to show instead of the stored ones.</param>
    public static async Task<AdministerResponse> DescribeAsync(
        ManagedLocation location,
        CatalogContent content,
        IReadOnlyCollection<Manifest> backups,
        CancellationToken cancellationToken,
        IReadOnlyList<CheckRecord>? records = null
    )
    {
        var result = new AdministerResponse();
        var damaged = content.Damaged.Select(BackupName.ForManifest).ToHashSet();
        var stranded = ChainGap
            .FindAll(content)
            .SelectMany(gap => gap.Stranded)
            .Select(BackupName.ForManifest)
            .ToHashSet();
        var holds = content.Holds.ToLookup(hold => BackupName.ForManifest(hold.Backup), hold => hold.Name);
        foreach (var set in backups.OrderByDescending(backup => backup.Time).GroupBy(backup => backup.DirectoryPath))
        {
            var record = records?.FirstOrDefault(each => each.Directory == set.Key)
                ?? await CheckRecord.ReadAsync(location, content, set.Key, cancellationToken);
            var restore = await new VerificationStore(location.Target, location.Key).ReadAsync(
                set.Key,
                cancellationToken
            );
            result.Sets.Add(
                new ListedSet
                {
                    Id = set.First().Incarnation,
                    ClusterName = set.First().ClusterName ?? "",
                    VerifiedAt = Format(record?.At),
                    RestoreVerifiedAt = Format(restore?.At),
                    RestoreProblem = restore?.Problem ?? "",
                    Backups = { Summarize(set, StatusOf, holds) },
                }
            );

            string StatusOf(Manifest backup) =>
                BackupName.ForManifest(backup) switch
                {
                    var name when damaged.Contains(name) => CheckRecord.Damaged,
                    var name when stranded.Contains(name) => CheckRecord.Stranded,
                    _ => record?.Statuses.GetValueOrDefault(backup.Id) ?? CheckRecord.Unverified,
                };
        }
        return result;
    }

    public static IEnumerable<string> ProblemsOf(CatalogContent content) =>
        content.UnusableSummary.Concat(
            ChainGap.FindAll(content).Take(CatalogContent.MaxReportedProblems).Select(gap => gap.Message)
        );

    public static string Count(IReadOnlyCollection<Manifest> backups) =>
        $"{backups.Count(backup => backup.IsFull)} full and {backups.Count(backup => !backup.IsFull)} incremental"
        + $" backups, {BackupAdministration.FormatSize(backups.Sum(backup => backup.StoredBytes))}";

    static List<ListedBackup> Summarize(
        IEnumerable<Manifest> backups,
        Func<Manifest, string> statusOf,
        ILookup<string, string> holds
    )
    {
        List<ListedBackup> rows = [];
        foreach (
            var history in backups
                .GroupBy(backup => backup.History)
                .OrderBy(history => history.Min(backup => backup.Time))
        )
        {
            ListedBackup? run = null;
            foreach (var backup in history.OrderBy(backup => (backup.Position, backup.Time)))
            {
                var status = statusOf(backup);
                if (backup.IsFull || run?.Status != status || backup.From > run.LastRevision)
                    rows.Add(run = Begin(backup, status));
                run.Count++;
                (run.LastRevision, run.Until) = (backup.To, Format(backup.Time));
                run.Bytes += backup.PlainBytes;
                run.StoredBytes += backup.StoredBytes;
                run.Holds.Add(holds[BackupName.ForManifest(backup)].Order(StringComparer.Ordinal));
                run = backup.IsFull ? null : run;
            }
        }
        return rows;
    }

    static ListedBackup Begin(Manifest backup, string status) =>
        new()
        {
            Id = backup.IsFull ? backup.Id : "",
            Kind = backup.IsFull ? "full" : "incremental",
            FirstRevision = backup.IsFull ? backup.To : Math.Min(backup.From + 1, backup.To),
            From = Format(backup.IsFull ? backup.Time : backup.Points[0].Time),
            Status = status,
        };

    static string Format(DateTimeOffset? time) => $"{time?.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss'Z'}";
}
