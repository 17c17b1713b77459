namespace Operator.Core.Model;

/// <summary>Allocates member numbers, which are never reused.</summary>
static class MemberNumbers
{
    /// <summary>
    /// Returns a member name whose number exceeds every number in the status, the member list, the StatefulSets and the
    /// PVCs. The status alone is not sufficient, because it may have been lost. Reusing a number could then give the
    /// new member a retained volume with another member's data.
    /// </summary>
    public static MemberName Next(ClusterView view)
    {
        var sets = view.StatefulSets.Select(set => MemberName.Parse(view.Name, set.Metadata.Name));
        var claims = view.Claims.Select(claim => MemberName.FromClaimName(view.Name, claim.Metadata.Name));
        var listed = view.Membership?.Members.Select(member => member.Name) ?? [];
        var highest = sets.Concat(claims).Concat(listed).Max(name => name?.Number) ?? 0;
        return new MemberName(view.Name, Math.Max(highest, view.Status.MemberHighWater ?? 0) + 1);
    }
}
