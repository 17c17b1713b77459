namespace Store.Node.Maintenance;

/// <summary>The size of the state as reported by a member.</summary>
/// <param name="AllocatedBytes">The size on disk. It is never less than the size in use.</param>
/// <param name="InUseBytes">
/// The size that counts toward the quota, which covers all revisions of keys and values before compression.
/// </param>
public readonly record struct StoreSize(long AllocatedBytes, long InUseBytes);
