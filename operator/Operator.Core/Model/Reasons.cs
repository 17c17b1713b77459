using System.Reflection;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The catalog of all declared reasons. Status holds only a reason's name, so its properties are looked up
/// here.</summary>
public static class Reasons
{
    /// <summary>A name that is declared twice fails here, on first use.</summary>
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

        /// <summary>Whether its events are warnings.</summary>
        public bool IsFault => reason.Class is ReasonClass.Recovering or ReasonClass.NeedsAction;

        /// <summary>Whether it can end at any moment without a watch event, and must be polled.</summary>
        public bool IsTransient => reason.Class is ReasonClass.InProgress or ReasonClass.Recovering;

        /// <summary>How long it may last before the object is Stalled; null if it never stalls.</summary>
        public TimeSpan? GracePeriod =>
            All.GetValueOrDefault(reason) is { GraceSeconds: >= 0 and var seconds }
                ? TimeSpan.FromSeconds(seconds)
                : null;

        /// <summary>Its section of the troubleshooting guide, if it has one.</summary>
        public string? Guide => All.GetValueOrDefault(reason)?.Guide;
    }

    /// <summary>Kubernetes' condition type holds the reason as a string. An unknown name counts as no reason.</summary>
    public static Reason Of(V1Condition? condition) =>
        Reason.Named(condition?.Reason) is var reason && All.ContainsKey(reason) ? reason : default;
}
