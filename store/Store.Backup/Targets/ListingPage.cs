namespace Store.Backup.Targets;

/// <summary>Selects the keys of a listing. Keys include the prefix of the location.</summary>
/// <param name="After">
/// The key after which the listing starts. The server may also return this key and earlier ones, which are dropped.
/// </param>
/// <param name="IsDelimited">Whether keys with a slash after the prefix are rolled up into directories.</param>
readonly record struct ListingQuery(string Prefix, string? After = null, bool IsDelimited = false);

/// <summary>One response to a listing request. Pages follow each other in the order of their keys.</summary>
/// <param name="Directories">The common prefixes of a delimited listing, each with its final slash.</param>
/// <param name="Next">The continuation token, or <c>null</c> after the last page.</param>
sealed record ListingPage<T>(IReadOnlyList<T> Entries, IReadOnlyList<string> Directories, string? Next);
