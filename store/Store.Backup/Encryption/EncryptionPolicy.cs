namespace Store.Backup.Encryption;

/// <summary>
/// Decides a backup location's choice of encryption. A location is new, unencrypted or encrypted, and only moves in
/// that direction. It is encrypted if it has an <see cref="EncryptionMarker"/>. Otherwise, its latest backup decides,
/// because version 0.1.0 writes no marker, and a copy of the backup sets has none.
/// </summary>
static class EncryptionPolicy
{
    public const string Encrypted =
        "the location is encrypted; specify its key with --encryption-key-file (encryptionKeySecretRef on Kubernetes),"
        + " or use another location for unencrypted backups";

    public const string New =
        "the location has no backups yet; specify --encryption-key-file, or --unencrypted to store them without"
        + " encryption";

    public const string Cloned =
        "the location has unencrypted backups of a clone of this cluster, or from before its disk was reverted, and a"
        + " key would stop that clone's backups; use another location for encrypted backups";

    /// <summary>Returns why an agent without a key must not write, or <c>null</c> if it may.</summary>
    /// <param name="latest">The latest backup of the agent's set or, if that has none, of the location.</param>
    /// <param name="allowsUnencrypted">See <see cref="Loops.AgentOptions.AllowsUnencrypted"/>.</param>
    public static string? RejectPlaintext(LatestBackup? latest, bool allowsUnencrypted) =>
        latest switch
        {
            { IsEncrypted: true } => Encrypted,
            null when !allowsUnencrypted => New,
            _ => null,
        };

    /// <summary>
    /// Returns the first marker of a location. If agents of version 0.1.0 have left both encrypted and unencrypted sets
    /// there, each of the latter may belong to a running cluster, whose backups an upgrade must not stop.
    /// </summary>
    /// <param name="sets">The latest backup of each set.</param>
    /// <param name="directory">The set of the agent that has a key.</param>
    public static EncryptionMarker Mark(IReadOnlyList<LatestBackup> sets, string directory) =>
        sets.Any(set => set.IsEncrypted)
            ? new([.. from set in sets where !set.IsEncrypted && set.Directory != directory select set.Directory])
            : new([]);
}
