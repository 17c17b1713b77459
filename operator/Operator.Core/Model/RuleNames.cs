using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The names of the rules that conditions and StoreRestores look up in status.blocked.</summary>
static class RuleNames
{
    public const string Bootstrap = nameof(Bootstrap);
    public const string Cancel = nameof(Cancel);
    public const string Force = nameof(Force);
    public const string Identity = nameof(Identity);
    public const string Ownership = nameof(Ownership);
    public const string Pause = nameof(Pause);
    public const string Repair = nameof(Repair);
    public const string Restore = nameof(Restore);
    public const string RollingUpdate = nameof(RollingUpdate);
    public const string Token = nameof(Token);
    public const string Validate = nameof(Validate);

    public static bool IsFrom(this BlockedStatus blocked, params string[] rules) =>
        rules.Contains(blocked.Rule, StringComparer.Ordinal);
}
