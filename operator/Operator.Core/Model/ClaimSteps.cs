namespace Operator.Core;

public abstract partial record Step
{
    /// <summary>A change of a member's volume claim, and so perhaps of its data.</summary>
    public abstract record ClaimChange : Step
    {
        private protected ClaimChange() { }
    }

    public sealed record DeleteClaim(MemberName Member, string Claim, string Uid) : ClaimChange
    {
        /// <summary>Of a claim that never had a volume: in a later version it may have one.</summary>
        public string? UnboundVersion { get; init; }
    }

    /// <summary>Asks for a larger volume, in place.</summary>
    public sealed record ResizeClaim(string Claim, string Uid, Quantity Size) : ClaimChange;

    /// <summary>Sets the VolumeAttributesClass, in place.</summary>
    public sealed record ModifyClaim(string Claim, string Uid, string AttributesClass) : ClaimChange;

    /// <summary>Has a volume claim say whose data it holds.</summary>
    public sealed record MarkClaim(string Claim, VolumeIdentity Mark) : ClaimChange;

    /// <summary>Makes the volume claim go when the StoreCluster goes, or stay.</summary>
    /// <param name="Uid">Another claim of that name may hold data that nobody wants to lose.</param>
    public sealed record OwnClaim(string Claim, string Uid, bool Owned) : ClaimChange;
}
