using System.Globalization;
using System.Text.Json.Nodes;
using Store.Backup.Catalog;
using Store.State.EtcdFormat;
using Store.Storage.Data;
using Store.Storage.Import;
using Store.Telemetry.Logging;

namespace Store.Backup.Commands;

/// <summary>Formats the output of <c>store snapshot</c> in etcdutl's formats.</summary>
public static class SnapshotReport
{
    public static string Write(SnapshotStatus status, string format) =>
        format switch
        {
            "json" => new JsonObject
            {
                ["hash"] = status.Hash,
                ["revision"] = status.Revision,
                ["totalKey"] = status.TotalKeys,
                ["totalSize"] = status.TotalSizeBytes,
                ["version"] = status.Version,
            }.ToJsonString(),
            "fields" => Lines(
                ("Hash", status.Hash),
                ("Revision", status.Revision),
                ("Keys", status.TotalKeys),
                ("Size", status.TotalSizeBytes),
                ("Version", status.Version)
            ),
            "table" => Table(Row(status)),
            _ => string.Join(", ", Row(status).Select(column => column.Value)),
        };

    /// <summary>Formats the result of a restore.</summary>
    /// <param name="plan">The recovery plan, or <c>null</c> for a restore from a snapshot file.</param>
    public static string Write(
        RestoredState restored,
        DataOwner member,
        string directory,
        string format,
        RecoveryPlan? plan = null
    ) =>
        format switch
        {
            "json" => Json(restored, member, directory, plan),
            "fields" => Lines(
                ("DataDir", directory),
                ("ClusterID", member.ClusterId),
                ("MemberID", member.Member.Value),
                ("Revision", restored.Revision.Value),
                ("SnapshotRevision", restored.SnapshotRevision.Value),
                ("Rows", restored.Rows),
                ("Leases", restored.Leases),
                ("DroppedAlarms", restored.DroppedAlarms)
            ),
            "table" => Table([
                ("CLUSTER ID", $"{member.ClusterId:x}"),
                ("MEMBER ID", $"{member.Member}"),
                ("SNAPSHOT REVISION", $"{restored.SnapshotRevision}"),
                ("REVISION", $"{restored.Revision}"),
                ("ROWS", $"{restored.Rows}"),
                ("LEASES", $"{restored.Leases}"),
            ]),
            _ => (plan is null ? "" : Describe(plan) + "\n")
                + $"restored {directory} for {member}: {restored.Rows} rows and {restored.Leases} leases; the revision"
                + $" was {restored.SnapshotRevision} and is now {restored.Revision}"
                + (restored.Revision > restored.SnapshotRevision ? ", until the cluster raises it at its start" : "")
                + (restored.DroppedAlarms > 0 ? $"; dropped {restored.DroppedAlarms} alarms of the former members" : "")
                + string.Concat(DescribeTenants(restored).Select(line => "\n" + line)),
        };

    public static string Describe(RecoveryPlan plan) =>
        $"applied full backup {plan.Chain[0].Id} and {plan.Chain.Count - 1} incremental backups; the recovery point is"
        + $" {DescribePoint(plan)}"
        + (
            plan.IsExact
                ? ""
                : $"\nleases, users and roles are from {Format(plan.State.Time)} (revision {plan.State.Revision})"
        );

    static string Format(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.fff'Z'}";

    static string DescribePoint(RecoveryPlan plan)
    {
        var point = plan.Point;
        return point.Revision < plan.Until
                ? $"revision {plan.Until}, which was written after {Format(point.CompleteTime)}"
            : point.Revision > plan.Until ? $"revision {plan.Until}, which was written before {Format(point.Time)}"
            : point.LagMs is null ? Format(point.Time)
            : $"{Format(point.Time)}; the standby or shadow may have lacked the writes since"
                + $" {Format(point.CompleteTime)}";
    }

    /// <summary>Returns the number of restored tenants, and a line for each kind that needs attention.</summary>
    public static IEnumerable<string> DescribeTenants(RestoredState restored)
    {
        if (restored.Tenants > 0)
            yield return $"restored {restored.Tenants} tenants";
        if (restored.RolledBackTenants > 0)
            yield return $"rolled back the unfinished restore or import of {restored.RolledBackTenants} tenants";
        if (restored.FencedTenants > 0)
            yield return $"{restored.FencedTenants} tenants are fenced by an unfinished operation; check them with"
                + " 'store tenant list'";
    }

    static List<(string Header, string Value)> Row(SnapshotStatus status)
    {
        List<(string, string)> row =
        [
            ("HASH", status.Hash.ToString("x", CultureInfo.InvariantCulture)),
            ("REVISION", $"{status.Revision}"),
            ("TOTAL KEYS", $"{status.TotalKeys}"),
            ("TOTAL SIZE", ByteSize.Format(status.TotalSizeBytes)),
        ];
        if (status.Version.Length > 0)
            row.Add(("STORAGE VERSION", status.Version));
        return row;
    }

    static string Table(IReadOnlyList<(string Header, string Value)> columns)
    {
        var widths = columns.Select(column => Math.Max(column.Header.Length, column.Value.Length)).ToList();
        string Rule(char left, char middle, char right) =>
            left + string.Join(middle, widths.Select(width => new string('─', width + 2))) + right;
        string Cells(IEnumerable<string> cells) => "│ " + string.Join(" │ ", cells) + " │";
        return string.Join(
            '\n',
            Rule('┌', '┬', '┐'),
            Cells(columns.Zip(widths, (column, width) => Centered(column.Header, width))),
            Rule('├', '┼', '┤'),
            Cells(columns.Zip(widths, (column, width) => column.Value.PadLeft(width))),
            Rule('└', '┴', '┘')
        );
    }

    static string Centered(string text, int width) =>
        text.PadLeft(text.Length + (width - text.Length) / 2).PadRight(width);

    static string Lines(params (string Name, object Value)[] lines) =>
        string.Join(
            '\n',
            lines.Select(line => $"\"{line.Name}\" : {(line.Value is string ? $"\"{line.Value}\"" : line.Value)}")
        );

    static string Json(RestoredState restored, DataOwner member, string directory, RecoveryPlan? plan)
    {
        var json = new JsonObject
        {
            ["dataDir"] = directory,
            ["clusterId"] = member.ClusterId,
            ["memberId"] = member.Member.Value,
            ["revision"] = restored.Revision.Value,
            ["snapshotRevision"] = restored.SnapshotRevision.Value,
            ["rows"] = restored.Rows,
            ["leases"] = restored.Leases,
            ["droppedAlarms"] = restored.DroppedAlarms,
        };
        if (restored.Tenants > 0)
            (json["tenants"], json["rolledBackTenants"], json["fencedTenants"]) = (
                restored.Tenants,
                restored.RolledBackTenants,
                restored.FencedTenants
            );
        if (plan is not null)
            (json["stateTime"], json["stateRevision"]) = (plan.State.Time, plan.State.Revision);
        if (plan is not null)
            (json["backup"], json["incrementals"], json["backupTime"]) = (
                plan.Chain[0].Id,
                plan.Chain.Count - 1,
                plan.RecoveryTime
            );
        return json.ToJsonString();
    }
}
