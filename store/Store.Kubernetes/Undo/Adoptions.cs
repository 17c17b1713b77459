using Store.Kubernetes.Objects;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Finds the objects that outlived a restored owner, because they were orphaned, have another owner, or have not been
/// collected yet. They get their owner references back.
/// </summary>
static class Adoptions
{
    /// <param name="survivors">The objects that have not been deleted since the point in time.</param>
    public static IEnumerable<PlannedObject> Plan(ICollection<PlannedObject> plan, IEnumerable<PlannedObject> survivors)
    {
        var restored = new OwnerIndex();
        foreach (var each in plan.Where(each => each.IsCreation || each.Action == ObjectAction.Finish))
            restored.Add(each.Key, ObjectMetadata.Read(each.Restored!)?.Uid);
        foreach (var survivor in survivors.Where(each => each.Action == ObjectAction.Exists))
            if (restored.OwnerOf(survivor.Key, ObjectMetadata.Read(survivor.Restored!)) is { } owner)
                yield return survivor with
                {
                    Action = ObjectAction.Adopt,
                    Notes = [$"by {ObjectText.Title(owner)}"],
                };
    }
}
