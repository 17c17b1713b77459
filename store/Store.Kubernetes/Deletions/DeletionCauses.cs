using Google.Protobuf;
using Store.State.History;

namespace Store.Kubernetes.Deletions;

/// <summary>Attributes the work of the garbage collector to the deletions that caused it.</summary>
/// <param name="gapMs">The longest pause between a deletion and the next one that it is presumed to cause.</param>
public sealed class DeletionCauses(long gapMs)
{
    const int MaxDepth = 16;

    /// <summary>
    /// The garbage collector can miss the deletion of a CRD's objects, and then notices it only when it refreshes its
    /// resource types, which it does every 30 s.
    /// </summary>
    const long DefinitionDelayMs = 90_000;

    readonly List<DeletedObject> objects = [];
    readonly Dictionary<(ByteString Prefix, Guid Uid), DeletedObject> byUid = [];

    public void Add(DeletedObject deleted)
    {
        objects.Add(deleted);
        if (deleted.Uid != Guid.Empty)
            byUid[(deleted.Prefix, deleted.Uid)] = deleted;
    }

    /// <summary>Sets the <see cref="DeletedObject.Cause"/> of every object that was added.</summary>
    public void Assign()
    {
        objects.ForEach(each => Resolve(each, depth: 0));
        PresumeOwners();
        LinkApiServices();
    }

    /// <summary>
    /// An object is collected when its last owner is gone, so the latest earlier deletion is its cause.
    /// </summary>
    Deletion? Resolve(DeletedObject deleted, int depth)
    {
        if (deleted.IsResolved || depth == MaxDepth)
            return deleted.Cause;
        deleted.IsResolved = true;
        var causes = deleted
            .Owners.Select(uid => byUid.GetValueOrDefault((deleted.Prefix, uid)))
            .Where(owner => owner is not null && (owner.Scope == "" || owner.Scope == deleted.Scope))
            .Select(owner => Resolve(owner!, depth + 1))
            .Where(cause => cause?.First < deleted.Start);
        return deleted.Cause = causes.MaxBy(cause => cause!.First) ?? deleted.Cause;
    }

    /// <summary>
    /// The owners of an encrypted object are unknown. Operators own Secrets, so it is listed with a custom resource
    /// that was deleted just before it. A restore has the API server verify that.
    /// </summary>
    void PresumeOwners()
    {
        Dictionary<(ByteString Prefix, string Scope), (Deletion Cause, long TimeMs)> latest = [];
        foreach (var deleted in objects.Where(each => each.Cause is not null).OrderBy(each => each.Start))
        {
            if (deleted.Resource.IsCustom)
                latest[(deleted.Prefix, deleted.Scope)] = (deleted.Cause!, deleted.TimeMs);
            else if (deleted is { IsEncrypted: true, IsCause: true })
                foreach (var scope in (string[])[deleted.Scope, ""])
                    if (
                        latest.TryGetValue((deleted.Prefix, scope), out var owner)
                        && deleted.TimeMs - owner.TimeMs
                            <= (owner.Cause.Resource.IsContainer ? DefinitionDelayMs : gapMs)
                    )
                    {
                        deleted.Cause = owner.Cause;
                        latest[(deleted.Prefix, scope)] = (owner.Cause, deleted.TimeMs);
                        break;
                    }
        }
    }

    /// <summary>The API server deletes the APIService VERSION.GROUP when the last CRD PLURAL.GROUP is gone.</summary>
    void LinkApiServices()
    {
        Dictionary<(ByteString Prefix, string Group), DeletedObject> definitions = [];
        foreach (var deleted in objects.OrderBy(each => each.Start))
        {
            var type = deleted.Resource.Directory;
            if (type is not (KubernetesResource.Definitions or KubernetesResource.ApiServices))
                continue;
            var group = (deleted.Prefix, deleted.Name.Split('.', 2)[^1]);
            if (type == KubernetesResource.Definitions)
                definitions[group] = deleted;
            else if (definitions.TryGetValue(group, out var last) && deleted.TimeMs - last.TimeMs <= gapMs)
                deleted.Cause = last.Cause;
        }
    }
}
