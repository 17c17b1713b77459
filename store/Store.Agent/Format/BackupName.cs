using System.Globalization;
using System.Text.RegularExpressions;

namespace Store.Agent.Format;

/// <summary>
/// Where the objects of a backup are. A list of names is enough to see what there is, and what belongs to no backup.
/// <code>
/// cdf818194e3a8c32-5b0e7c1d92a4f863/
///   backups/0000000000000000130-0000000000000000100-delta-20261127T203400Z-1f2e3d4c.json
///   parts/20261127T203400Z-1f2e3d4c/00000
///   drill.json
/// </code>
/// Each cluster has a folder of its own, named for its id and its incarnation. The id alone is not enough: all clusters
/// that were started with the same flags have the same. One that was restored is another cluster, and its revisions are
/// others'.
/// </summary>
static partial class BackupName
{
    const string Manifests = "/backups/",
        Parts = "/parts/",
        Extension = ".json",
        VerificationFile = "/drill.json";
    const string IdTime = "yyyyMMdd'T'HHmmss'Z'";

    public static string NewId(DateTimeOffset now, uint chance) => $"{now.UtcDateTime.ToString(IdTime)}-{chance:x8}";

    /// <summary>The time in an id, as text that sorts; empty for no id.</summary>
    public static string SecondOf(string id) => id.Split('-')[0];

    /// <summary>When the backup was started, by the agent's clock; null for an id without a valid time.</summary>
    public static DateTimeOffset? TimeOf(string id) =>
        DateTimeOffset.TryParseExact(
            SecondOf(id),
            IdTime,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    public static string Number(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    public static string FolderOf(string clusterId, string incarnation) => $"{clusterId}-{incarnation}";

    public static string ManifestsOf(string folder) => folder + Manifests;

    public static string Of(Manifest manifest) =>
        $"{manifest.Folder}{Manifests}{manifest.To:D19}-{manifest.From:D19}-"
        + $"{(manifest.IsFull ? "full" : "delta")}-{manifest.Id}{Extension}";

    public static string OfPart(string folder, string id, int number) => $"{folder}{Parts}{id}/{number:D5}";

    /// <summary>Of the last one.</summary>
    public static string VerificationOf(string folder) => folder + VerificationFile;

    public static bool IsVerification(string name) => name.EndsWith(VerificationFile, StringComparison.Ordinal);

    public static bool IsManifest(string name) =>
        name.Contains(Manifests, StringComparison.Ordinal) && name.EndsWith(Extension, StringComparison.Ordinal);

    /// <summary>Whether <see cref="Of"/> gives such names: under another no manifest counts.</summary>
    public static bool IsOfBackup(string manifest) => FileName().IsMatch(manifest);

    [GeneratedRegex(
        @"/backups/[0-9]{19}-[0-9]{19}-(full|delta)-[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}\.json\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex FileName();

    /// <summary>For names that <see cref="IsOfBackup"/> takes. Whoever chose one may have written a number that is no
    /// revision.</summary>
    public static (ulong From, ulong To) RevisionsOf(string manifest)
    {
        var numbers = Path.GetFileName(manifest).Split('-');
        return (
            ulong.Parse(numbers[1], CultureInfo.InvariantCulture),
            ulong.Parse(numbers[0], CultureInfo.InvariantCulture)
        );
    }

    /// <summary>The backup that a manifest or a part is of; null for other objects.</summary>
    public static string? IdOf(string name)
    {
        if (IsManifest(name))
            return string.Join('-', Path.GetFileNameWithoutExtension(name).Split('-').TakeLast(2));
        var at = name.IndexOf(Parts, StringComparison.Ordinal);
        return at < 0 ? null : name[(at + Parts.Length)..].Split('/')[0];
    }
}
