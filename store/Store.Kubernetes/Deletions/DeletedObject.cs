using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.State.History;

namespace Store.Kubernetes.Deletions;

/// <summary>What decides whether the deletion of an object was the work of the garbage collector.</summary>
public sealed class DeletedObject
{
    /// <summary>Bounds the memory per object.</summary>
    const int MaxOwners = 4;

    /// <param name="value">The last stored value of the object.</param>
    public DeletedObject(ByteString value)
    {
        var metadata = ObjectMetadata.Read(value);
        Uid = UidOf(metadata?.Uid);
        Owners = [.. (metadata?.Owners ?? []).Take(MaxOwners).Select(owner => UidOf(owner.Uid))];
        IsEncrypted = KubernetesObject.IsEncrypted(value);
    }

    /// <summary>The stored form of the API server's prefix.</summary>
    public required ByteString Prefix { get; init; }

    public required KubernetesResource Resource { get; init; }

    /// <summary>The namespace, or an empty string for a cluster-scoped object.</summary>
    public required string Scope { get; init; }

    public required string Name { get; init; }

    /// <summary>The revision at which the deletion began.</summary>
    public required long Start { get; init; }

    /// <summary>The time at which the deletion ended, in Unix milliseconds.</summary>
    public required long TimeMs { get; init; }

    /// <summary>Whether <see cref="Cause"/> starts out as the object's own deletion.</summary>
    public required bool IsCause { get; init; }

    /// <summary>Whether <see cref="Cause"/> is final, so that the owners need not be followed.</summary>
    public required bool IsResolved { get; set; }

    /// <summary>The deletion that led to this one.</summary>
    public required Deletion? Cause { get; set; }

    internal Guid Uid { get; }

    internal Guid[] Owners { get; }

    internal bool IsEncrypted { get; }

    static Guid UidOf(string? text) => Guid.TryParse(text, out var uid) ? uid : Guid.Empty;
}
