namespace Store.State.Requests;

/// <summary>The memory and time that a request needs in a given state. See <see cref="CostEstimator"/>.</summary>
/// <param name="ResponseCost">An upper bound on the memory for the response and for copied values, in bytes.</param>
/// <param name="Deletions">The maximum number of keys that the request deletes.</param>
/// <param name="KeyVisits">
/// The time that the request takes, in the units of <see cref="VisitWeights"/>. A transaction of a few kilobytes can
/// scan the whole keyspace many times.
/// </param>
public readonly record struct CommandCost(long ResponseCost, long Deletions, long KeyVisits = 0)
{
    /// <summary>The maximum number of key visits per request. A write of this size takes up to 100 ms.</summary>
    public const long MaxKeyVisits = 1_000_000;

    /// <summary>
    /// The number of keys of the largest lease to which the request attaches a key, including that key.
    /// </summary>
    public long LeaseKeys { get; init; }

    /// <summary>The number of puts in all branches.</summary>
    public long Puts { get; init; }

    /// <summary>Returns the error for the first limit that is exceeded. A limit of zero is not checked.</summary>
    /// <param name="maxDeletedKeys">It also limits the keys of a lease, because an expiry cannot be rejected.</param>
    public StoreError Check(long maxResponseBytes, long maxDeletedKeys) =>
        maxResponseBytes > 0 && ResponseCost > maxResponseBytes ? StoreError.ResponseTooLarge
        : KeyVisits > MaxKeyVisits ? StoreError.TransactionTooLong
        : maxDeletedKeys > 0 && Deletions > maxDeletedKeys ? StoreError.TooManyDeletions
        : maxDeletedKeys > 0 && LeaseKeys > maxDeletedKeys ? StoreError.LeaseTooLarge
        : StoreError.None;

    /// <summary>Returns whether the request needs more memory or time than another cost covers.</summary>
    public bool Exceeds(CommandCost other) => ResponseCost > other.ResponseCost || KeyVisits > other.KeyVisits;
}
