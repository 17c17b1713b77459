using System.Globalization;
using System.Text.RegularExpressions;

namespace Store.Backup.Format;

/// <summary>
/// Builds and parses the object names of backups.
/// <code>
///   cdf818194e3a8c32-5b0e7c1d92a4f863/
///     backups/0000000000000000130-0000000000000000100-incremental-20261127T203400Z-1f2e3d4c.json
///     backups/0000000000000000130-0000000000000000100-incremental-20261127T203400Z-1f2e3d4c.json.damaged-00000
///     backups/0000000000000000100-0000000000000000000-full-20261127T200000Z-5a6b7c8d.json.hold-before-upgrade.keep
///     backups/checked-20261127T203400Z-7c6d5e4f
///     backups/index-20261127T203400Z-9e8f7a6b
///     backups/running-20261127T203400Z-3c4d5e6f-8e9e05c52164694d
///     backups/succeeded-20261128T091500Z-00000000
///     log/...                                    see LogName
///     parts/20261127T203400Z-1f2e3d4c/00000
///     verification.json
/// </code>
/// Each cluster has its own directory, named after its ID and incarnation. The ID alone is not unique, because all
/// clusters that were started with the same flags share it. A restored cluster is a new incarnation with different
/// revisions.
/// </summary>
static partial class BackupName
{
    const string Manifests = "/backups/",
        Parts = "/parts/",
        Extension = ".json",
        Damage = ".damaged-",
        Hold = ".hold-",
        HoldEnd = ".keep",
        Index = "index-",
        Claim = "running-",
        Check = "checked-",
        Successor = "succeeded-",
        VerificationFile = "/verification.json";
    const string IdTime = "yyyyMMdd'T'HHmmss'Z'";

    public static string NewId(DateTimeOffset now, uint random) => $"{now.UtcDateTime.ToString(IdTime)}-{random:x8}";

    /// <summary>Returns the timestamp of a backup ID as sortable text, or an empty string if the ID is empty.</summary>
    public static string TimestampOf(string id) => id.Split('-')[0];

    /// <summary>
    /// Returns the start time of a backup according to the agent's clock, or <c>null</c> if the ID contains no valid
    /// time.
    /// </summary>
    public static DateTimeOffset? TimeOf(string id) =>
        DateTimeOffset.TryParseExact(
            TimestampOf(id),
            IdTime,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    public static string FormatId(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    public static string DirectoryOf(string clusterId, string incarnation) => $"{clusterId}-{incarnation}";

    public static string ManifestsOf(string directory) => directory + Manifests;

    public static string PartsOf(string directory) => directory + Parts;

    /// <summary>Returns whether a directory at the top of a location is named like that of a backup set.</summary>
    public static bool IsSetDirectory(string directory) =>
        directory.Split('-') is [var cluster, var incarnation]
        && ManifestValidator.IsHexId(cluster)
        && ManifestValidator.IsHexId(incarnation);

    public static string ForManifest(Manifest manifest) =>
        manifest.IsInLog
            ? LogName.Of(manifest)
            : $"{manifest.DirectoryPath}{Manifests}{manifest.To:D19}-{manifest.From:D19}-"
                + $"{(manifest.IsFull ? "full" : "incremental")}-{manifest.Id}{Extension}";

    public static string ForPart(string directory, string id, int number) => $"{directory}{Parts}{id}/{number:D5}";

    /// <summary>Returns the object that has a part, and the part's offset in it.</summary>
    public static (string Name, int Offset) Locate(Manifest manifest, int part) =>
        manifest.IsInline(part)
            ? (ForManifest(manifest), manifest.InlineOffset)
            : (ForPart(manifest.DirectoryPath, manifest.Id, part), 0);

    /// <summary>Returns the name of the marker that keeps a full backup until it is released.</summary>
    public static string ForHold(string manifest, string hold) => $"{HoldsOf(manifest)}{hold}{HoldEnd}";

    public static string HoldsOf(string manifest) => manifest + Hold;

    /// <summary>Parses the name of a hold's marker, or returns <c>null</c> for other objects.</summary>
    public static (string Manifest, string Hold)? ParseHold(string name) =>
        name.EndsWith(HoldEnd, StringComparison.Ordinal)
        && name[..^HoldEnd.Length].Split(Hold, 2) is [var manifest, var hold]
        && IsValidManifestName(manifest)
        && IsValidHold(hold)
            ? (manifest, hold)
            : null;

    public static bool IsValidHold(string hold) => HoldName().IsMatch(hold);

    [GeneratedRegex(@"\A[a-z0-9][a-z0-9.-]{0,99}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex HoldName();

    /// <summary>Returns the name of a copy of many manifests. See <c>CatalogIndex</c>.</summary>
    public static string ForIndex(string directory, string id) => $"{directory}{Manifests}{Index}{id}";

    public static bool IsIndex(string name) =>
        name.Split(Manifests + Index) is [_, var id] && ManifestValidator.IsBackupId(id);

    /// <summary>Returns the name of the result of <c>store backup verify</c>. A later name supersedes it.</summary>
    public static string ForCheck(string directory, string id) => $"{directory}{Manifests}{Check}{id}";

    public static bool IsCheck(string name) =>
        name.Split(Manifests + Check) is [_, var id] && ManifestValidator.IsBackupId(id);

    /// <summary>Returns the name of an object that shows that a member's agent is taking a full backup.</summary>
    public static string ForClaim(string directory, string id, string memberId) =>
        $"{directory}{Manifests}{Claim}{id}-{memberId}";

    /// <summary>Parses the name of a claim, or returns <c>null</c> for other objects.</summary>
    public static (DateTimeOffset Time, string MemberId)? ParseClaim(string name) =>
        name.Split(Manifests + Claim) is [_, var rest]
        && rest.Split('-') is [var id, _, var member]
        && TimeOf(id) is { } time
            ? (time, member)
            : null;

    /// <summary>Returns the name of the marker that records when a later set began, which has been removed.</summary>
    public static string ForSuccessor(string directory, DateTimeOffset began) =>
        $"{directory}{Manifests}{Successor}{NewId(began, 0)}";

    /// <summary>Returns the time in the name of such a marker, or <c>null</c> for other objects.</summary>
    public static DateTimeOffset? ParseSuccessor(string name) =>
        name.Split(Manifests + Successor) is [_, var id] ? TimeOf(id) : null;

    /// <summary>Returns the name of the marker for a damaged part.</summary>
    public static string ForDamage(Manifest manifest, int part) => $"{ForManifest(manifest)}{Damage}{part:D5}";

    /// <summary>Parses the name of a marker, or returns <c>null</c> for other objects.</summary>
    public static (string Manifest, int Part)? ParseDamage(string name) =>
        name.Split(Damage) is [var manifest, var number]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var part)
            ? (manifest, part)
            : null;

    /// <summary>Returns the name of the object that stores a cluster's last restore verification result.</summary>
    public static string VerificationOf(string directory) => directory + VerificationFile;

    public static bool IsVerification(string name) => name.EndsWith(VerificationFile, StringComparison.Ordinal);

    public static bool IsManifest(string name) =>
        name.Contains(Manifests, StringComparison.Ordinal) && name.EndsWith(Extension, StringComparison.Ordinal);

    /// <summary>
    /// Returns whether a name has the format that <see cref="ForManifest"/> produces. Manifests with other names are
    /// not used.
    /// </summary>
    public static bool IsValidManifestName(string manifest) => FileName().IsMatch(manifest);

    /// <summary>Returns whether a name is that of a manifest of this location, and not of one below it.</summary>
    public static bool IsOwnManifest(string name) => IsValidManifestName(name) && name.Split('/') is [_, _, _];

    /// <summary>Returns the directory of the backup set that contains an object.</summary>
    public static string DirectoryOfObject(string name) => name.Split('/')[0];

    [GeneratedRegex(
        @"/backups/[0-9]{19}-[0-9]{19}-(full|incremental)-[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}\.json\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex FileName();

    /// <summary>
    /// Parses the revision range from the name of a manifest or of a backup in the log. The name is untrusted, so the
    /// numbers may not be valid revisions. A slot is assumed to have one revision.
    /// </summary>
    public static (ulong From, ulong To) RevisionsOf(string manifest)
    {
        if (LogName.Parse(manifest) is { } log)
            return ((ulong)log.From.Revision, (ulong?)log.To?.Revision ?? (ulong)log.From.Revision + 1);
        var numbers = Path.GetFileName(manifest).Split('-');
        return (
            ulong.Parse(numbers[1], CultureInfo.InvariantCulture),
            ulong.Parse(numbers[0], CultureInfo.InvariantCulture)
        );
    }

    /// <summary>
    /// Returns the ID of the backup that a manifest, part or marker belongs to, or <c>null</c> for other objects.
    /// </summary>
    public static string? IdOf(string name)
    {
        name = ParseHold(name)?.Manifest ?? ParseDamage(name)?.Manifest ?? name;
        if (IsManifest(name))
            return string.Join('-', Path.GetFileNameWithoutExtension(name).Split('-').TakeLast(2));
        var at = name.IndexOf(Parts, StringComparison.Ordinal);
        return at < 0 ? null : name[(at + Parts.Length)..].Split('/')[0];
    }
}
