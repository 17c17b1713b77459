using Google.Protobuf;
using Store.Kubernetes.Api;
using Store.Kubernetes.Objects;
using Store.Protocol;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>Selects the Kubernetes objects to restore. An object must match every filter that is set.</summary>
public sealed record ObjectUndoRequest
{
    /// <summary>
    /// The point in time to restore to. If it is <c>null</c>, the restore undoes the latest deletion of the objects
    /// that the request names, or else of <see cref="Namespace"/>, and <see cref="OnlyDeleted"/> is implied.
    /// </summary>
    public PointInTime? To { get; init; }

    /// <summary>Whether to restore to just before the last edit of the one object that the request names.</summary>
    public bool SelectsPreviousVersion { get; init; }

    /// <summary>The storage keys of individual objects.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>The start of the storage keys, such as /registry/ or /registry/deployments/shop/.</summary>
    public string KeyPrefix { get; init; } = "";

    /// <summary>A namespace, which selects its objects and the Namespace itself.</summary>
    public string? Namespace { get; init; }

    /// <summary>Alternatives of the form TYPE or TYPE/NAME. TYPE is a name that kubectl accepts.</summary>
    public IReadOnlyList<string> Resources { get; init; } = [];

    /// <summary>Whether to leave existing objects unchanged instead of returning them to the earlier version.</summary>
    public bool OnlyDeleted { get; init; }

    /// <summary>Whether to skip the objects that were deleted as a consequence of the selected ones.</summary>
    public bool SkipsDependents { get; init; }

    /// <summary>The user to impersonate when writing namespaced objects, or <c>null</c>.</summary>
    public string? User { get; init; }

    /// <summary>How long to wait for terminating objects of one type to disappear.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>What a restore does with one object.</summary>
public enum ObjectAction
{
    Create,

    /// <summary>Decrypts an object, and creates it if it belongs to another object in the plan.</summary>
    Check,

    /// <summary>Returns an existing object to its earlier version.</summary>
    Replace,

    /// <summary>Restores the owners and field managers of an object that an interrupted restore wrote.</summary>
    Finish,

    /// <summary>Restores the owners of an object that outlived them.</summary>
    Adopt,

    /// <summary>Cancels the deletion of a PersistentVolume or PVC that is still in use.</summary>
    Cancel,

    /// <summary>Makes a PersistentVolume available to its restored PVC.</summary>
    Rebind,

    /// <summary>Leaves an existing object unchanged.</summary>
    Exists,

    /// <summary>Leaves out an object that must not or need not be restored.</summary>
    Skip,

    /// <summary>Leaves out runtime state, such as events and the pods of a controller.</summary>
    Omit,

    /// <summary>Leaves out an object that should be restored but cannot be. The restore counts as incomplete.</summary>
    Unrestorable,
}

/// <summary>One object in a plan.</summary>
/// <param name="Key">The storage key, which alone determines the object's URL. Its parts are untrusted text.</param>
/// <param name="Notes">Reasons and warnings for the user, with control characters escaped.</param>
public sealed record PlannedObject(KubernetesKey Key, ObjectAction Action, IReadOnlyList<string> Notes)
{
    /// <summary>
    /// The value to restore, decrypted if possible. It is <c>null</c> for <see cref="ObjectAction.Rebind"/>.
    /// </summary>
    public ByteString? Restored { get; init; }

    /// <summary>The value to restore, as it was stored.</summary>
    internal ByteString? Stored { get; init; }

    /// <summary>The stored value at the time of the plan, or <c>null</c> if the object does not exist.</summary>
    public ByteString? Current { get; init; }

    public bool IsWrite => Action < ObjectAction.Exists;

    public bool IsCreation => Action is ObjectAction.Create or ObjectAction.Check;

    internal bool IsEncryptedCreation => IsCreation && KubernetesObject.IsEncrypted(Stored!);

    /// <summary>The type as which the object is sent. It is <c>null</c> if the value is encrypted.</summary>
    internal ApiType? Type { get; init; }

    /// <summary>The PVC to which this PersistentVolume is rebound.</summary>
    internal KubernetesKey? Claim { get; init; }

    /// <summary>Whether this PVC is created without the name of its old volume.</summary>
    internal bool DropsVolume { get; init; }

    /// <summary>Whether this PersistentVolume is created with the UID of its PVC, which still exists.</summary>
    internal bool KeepsClaim { get; init; }
}

/// <summary>The objects of a restore, in the order in which they are written.</summary>
/// <param name="Server">The API server's URL and the kubeconfig context.</param>
/// <param name="Warnings">Sentences about the whole plan, with control characters escaped.</param>
public sealed record ObjectUndoPlan(
    ObjectUndoRequest Request,
    string Server,
    ResolvedRevision To,
    IReadOnlyList<PlannedObject> Objects,
    IReadOnlyList<string> Warnings
)
{
    /// <summary>The objects whose deletions determined <see cref="To"/>, if the request has no point in time.</summary>
    internal IReadOnlyList<KubernetesKey> Undone { get; init; } = [];

    /// <summary>Returns the plan without some objects, and without the rebinding of their volumes.</summary>
    /// <exception cref="ConfigurationException">A remaining object needs one of them.</exception>
    public ObjectUndoPlan Without(IReadOnlySet<string> keys)
    {
        var isExcluded = Objects.ToLookup(planned =>
            planned.IsWrite
            && (keys.Contains($"{planned.Key}") || (planned.Claim is { } claim && keys.Contains($"{claim}")))
        );
        var written = isExcluded[false].Where(planned => planned.IsWrite).Select(planned => planned.Key).ToList();
        foreach (
            var excluded in isExcluded[true]
                .Where(each => each.Claim is not null || (each.IsCreation && each.Key.Resource.IsContainer))
        )
            if (written.Find(key => key == excluded.Claim || key.Containers().Contains(excluded.Key)) is { } dependent)
                throw new ConfigurationException(
                    $"{ObjectText.Title(dependent)} needs {ObjectText.Title(excluded.Key)}; select both or neither"
                );
        return this with
        {
            Objects =
            [
                .. isExcluded[false],
                .. isExcluded[true].Select(each => new PlannedObject(each.Key, ObjectAction.Skip, [])),
            ],
        };
    }
}

/// <summary>Lets the user follow and stop a running restore.</summary>
/// <param name="ReportWaitAsync">Receives an object that delays the restore, and the escaped reason.</param>
/// <param name="Stop">Prevents further objects from being written. Those that were written are still completed.</param>
public sealed record UndoControl(Func<KubernetesKey, string, Task> ReportWaitAsync, CancellationToken Stop);

/// <summary>The result of writing one object.</summary>
/// <param name="Error">The reason why the object was not restored, or <c>null</c> on success.</param>
/// <param name="Notes">
/// Differences from the plan and the API server's warnings, with control characters escaped.
/// </param>
public sealed record ObjectResult(PlannedObject Planned, string? Error, IReadOnlyList<string> Notes)
{
    /// <summary>Whether the object was not written, for a reason that only its decrypted value shows.</summary>
    public bool IsSkipped { get; init; }

    /// <summary>Whether the object was not restored because the user stopped the restore.</summary>
    public bool IsCanceled { get; init; }
}
