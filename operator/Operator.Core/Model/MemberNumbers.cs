namespace Operator.Core.Model;

/// <summary>Allocates member numbers, which are never reused.</summary>
static class MemberNumbers
{
    /// <summary>One above every number of which there is any trace: status may have been lost, and a retained volume
    /// holds another member's data.</summary>
    public static MemberName Next(ClusterView view)
    {
        var sets = view.StatefulSets.Select(set => MemberName.Parse(view.Name, set.Metadata.Name));
        var claims = view.Claims.Select(claim => MemberName.OfClaim(view.Name, claim.Metadata.Name));
        var listed = view.Membership?.Members.Select(member => member.Name) ?? [];
        var highest = sets.Concat(claims).Concat(listed).Max(name => name?.Number) ?? 0;
        return new MemberName(view.Name, Math.Max(highest, view.Status.MemberHighWater ?? 0) + 1);
    }
}
