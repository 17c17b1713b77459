namespace Store.Backup.Targets;

/// <summary>An entry in a listing of object versions.</summary>
/// <param name="Id">Selects this version in a download.</param>
/// <param name="Created">The time of the upload or, for a delete marker, of the deletion.</param>
/// <param name="IsLatest">Whether nothing has replaced or deleted this version.</param>
sealed record ObjectVersion(string Name, string? Id, long Bytes, DateTimeOffset Created, bool IsLatest)
{
    public bool IsDeleteMarker { get; init; }

    /// <summary>When the version was replaced or deleted, if the server records that instead of a marker.</summary>
    public DateTimeOffset? Ended { get; init; }
}
