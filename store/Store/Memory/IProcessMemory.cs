namespace Store.Memory;

/// <summary>The allocators of the process, as <see cref="IdleTrimmer"/> uses them.</summary>
interface IProcessMemory
{
    /// <summary>The cumulative size of all managed allocations.</summary>
    long TotalAllocatedBytes { get; }

    /// <summary>The resident memory that is not backed by a file, or zero if it is unknown.</summary>
    long PrivateBytes { get; }

    /// <summary>The size of the movable objects that survived the last collection.</summary>
    long HeapBytes { get; }

    /// <summary>Whether the collection that <see cref="StartBackgroundCollection"/> started is still running.</summary>
    bool IsCollecting { get; }

    void StartBackgroundCollection();

    /// <summary>Returns free memory to the operating system.</summary>
    /// <param name="compact">Whether to include the steps whose pause grows with the size of the heap.</param>
    void Release(bool compact);
}
