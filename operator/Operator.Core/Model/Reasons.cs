using System.Reflection;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// The catalog of all declared reasons. The status stores only the name of a reason, so the reason's other properties
/// are looked up here.
/// </summary>
public static class Reasons
{
    /// <summary>All declared reasons. A duplicate name causes an exception on first use.</summary>
    public static readonly IReadOnlyDictionary<Reason, ReasonInfoAttribute> All = (
        from type in typeof(Reasons).Assembly.GetExportedTypes().Append(typeof(Reason))
        from member in type.GetFields(BindingFlags.Public | BindingFlags.Static)
        where member.FieldType == typeof(Reason)
        select member
    ).ToDictionary(
        member => (Reason)member.GetValue(null)!,
        member => member.GetCustomAttribute<ReasonInfoAttribute>()!
    );

    extension(Reason reason)
    {
        public ReasonClass Class => All.GetValueOrDefault(reason)?.Class ?? ReasonClass.Settled;

        /// <summary>Whether events with this reason have the type Warning.</summary>
        public bool IsFault => reason.Class is ReasonClass.Recovering or ReasonClass.NeedsAction;

        /// <summary>
        /// Whether the cause can clear at any time without a watch event, and therefore must be polled.
        /// </summary>
        public bool IsTransient => reason.Class is ReasonClass.InProgress or ReasonClass.Recovering;

        /// <summary>
        /// How long the cause may persist before the object is Stalled, or <c>null</c> if it never causes a stall.
        /// </summary>
        public TimeSpan? GracePeriod =>
            All.GetValueOrDefault(reason) is { GraceSeconds: >= 0 and var seconds }
                ? TimeSpan.FromSeconds(seconds)
                : null;

        /// <summary>The section of the troubleshooting guide that covers this reason, if any.</summary>
        public string? Guide => All.GetValueOrDefault(reason)?.Guide;
    }

    /// <summary>
    /// Parses the reason string of a Kubernetes condition. An unknown name yields the default, empty reason.
    /// </summary>
    public static Reason FromCondition(V1Condition? condition) =>
        Reason.Named(condition?.Reason) is var reason && All.ContainsKey(reason) ? reason : default;
}
