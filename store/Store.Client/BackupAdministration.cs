using Grpc.Core;
using Store.Protocol.Backup;

namespace Store.Client;

/// <summary>The client side of <c>Backup.Administer</c>, which <c>store</c> and the kubectl plugin share.</summary>
public static class BackupAdministration
{
    /// <summary>The values of <see cref="AdministerRequest.Operation"/>.</summary>
    public const string List = "list",
        Take = "take",
        Keep = "keep",
        Release = "release",
        Verify = "verify",
        Expire = "expire";

    public const string Unsupported =
        "the member cannot manage backups; upgrade it, or run 'store backup' with --location";

    /// <summary>Sends a request, reports its progress and returns its result.</summary>
    public static async Task<AdministerResponse> SendAsync(
        MemberClient member,
        AdministerRequest request,
        Action<string> progress,
        CancellationToken cancellationToken
    )
    {
        AdministerResponse? result = null;
        var responses = member.StreamAsync(
            (channel, headers) =>
                new Backup.BackupClient(channel).Administer(request, headers, cancellationToken: cancellationToken),
            cancellationToken
        );
        await foreach (var response in responses)
        {
            if (response.Summary.Length > 0)
                result = response;
            else if (response.Progress.Length > 0)
                progress(UntrustedText.Line(response.Progress));
        }
        return result ?? throw new RpcException(new(StatusCode.Aborted, "the backup agent has stopped; try again"));
    }

    /// <summary>Returns a result as lines of text. Names come from the location, so they are escaped.</summary>
    public static IEnumerable<string> Format(AdministerResponse result) =>
        result
            .Sets.SelectMany(Format)
            .Concat(result.Problems.Select(problem => $"problem: {problem}"))
            .Append(result.Summary)
            .Select(UntrustedText.Line);

    public static string FormatSize(long bytes) =>
        bytes switch
        {
            < 1 << 20 => FormattableString.Invariant($"{bytes / 1024.0:0.0} KiB"),
            < 1 << 30 => FormattableString.Invariant($"{bytes / (double)(1 << 20):0.0} MiB"),
            _ => FormattableString.Invariant($"{bytes / (double)(1 << 30):0.0} GiB"),
        };

    static IEnumerable<string> Format(ListedSet set)
    {
        yield return $"Backup set {set.Id}" + (set.ClusterName.Length > 0 ? $" of cluster {set.ClusterName}" : "");
        if (set.VerifiedAt.Length > 0)
            yield return $"Last verified at {set.VerifiedAt}";
        if (set.RestoreVerifiedAt.Length > 0)
            yield return $"Restore verification at {set.RestoreVerifiedAt}: "
                + (set.RestoreProblem.Length > 0 ? set.RestoreProblem : "passed");
        List<string[]> rows =
        [
            ["BACKUP", "UNTIL", "REVISIONS", "SIZE", "STORED", "STATUS", "HOLDS"],
            .. set.Backups.Select(Row),
        ];
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToList();
        foreach (var row in rows)
            yield return string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd();
        yield return "";
    }

    static string[] Row(ListedBackup backup) =>
        [
            backup.Id.Length > 0 ? backup.Id : $"  {backup.Count} {backup.Kind}",
            backup.Until,
            backup.FirstRevision < backup.LastRevision
                ? $"{backup.FirstRevision} to {backup.LastRevision}"
                : $"{backup.LastRevision}",
            FormatSize(backup.Bytes),
            FormatSize(backup.StoredBytes),
            backup.Status,
            string.Join(',', backup.Holds),
        ];
}
