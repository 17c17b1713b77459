using Store.Backup.Format;

namespace Store.Backup.Planning;

/// <summary>What the agent does next.</summary>
closed record AgentStep
{
    public sealed record Wait : AgentStep;

    /// <summary>Reads the member's directory.</summary>
    public sealed record List : AgentStep;

    /// <summary>Finds out whether the target has conditional writes.</summary>
    public sealed record Probe : AgentStep;

    /// <summary>Reads the backups that another agent has put in the slots after one.</summary>
    public sealed record Follow(Manifest After) : AgentStep;

    /// <summary>Starts a full backup in the background.</summary>
    public sealed record TakeFull(NextBackup.Full Backup) : AgentStep;

    public sealed record TakeIncremental(NextBackup.Incremental Backup) : AgentStep;

    /// <summary>Starts retention, merges and garbage collection in the background.</summary>
    public sealed record CleanUp : AgentStep;

    public sealed record Hold(string Name, Manifest Full) : AgentStep;

    public sealed record Release(string Name) : AgentStep;

    /// <summary>A backup is due, but cannot be taken.</summary>
    public sealed record Fail(BackupException Failure) : AgentStep;
}
