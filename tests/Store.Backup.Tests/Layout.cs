namespace Store.Backup.Tests;

/// <summary>How a <see cref="BackedUpMachine"/> stores its backups.</summary>
public enum Layout
{
    /// <summary>Feature level 1.</summary>
    Files,

    /// <summary>Feature level 2. An incremental backup is one object in the log.</summary>
    Log,

    /// <summary>Feature level 2. Each incremental backup moves to the catalog at once, and so has parts.</summary>
    Merged,
}
