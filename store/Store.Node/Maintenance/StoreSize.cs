namespace Store.Node.Maintenance;

/// <summary>What a member tells of the size of its state.</summary>
/// <param name="AllocatedBytes">On disk, and at least what is in use.</param>
/// <param name="InUseBytes">What counts for the quota: keys and values with their revisions, before they are
/// compressed.</param>
public readonly record struct StoreSize(long AllocatedBytes, long InUseBytes);
