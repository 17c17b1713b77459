namespace Store.Backup.Targets;

/// <summary>Explains why a storage request failed.</summary>
/// <param name="Message">A description without untrusted content. Only its first line is reported.</param>
sealed record RequestFailure(BackupFailure Kind, string Message)
{
    /// <summary>Whether the server responded that it is busy or failing for now, so that waiting can help.</summary>
    public bool IsBusy { get; init; }

    /// <summary>See <see cref="BackupException.IsLocked"/>.</summary>
    public bool IsLocked { get; init; }

    /// <summary>Returns whether an HTTP status reports throttling or a passing failure of the server.</summary>
    public static bool IsBusyStatus(int status) => status is 408 or 429 or 500 or 502 or 503 or 504;
}
