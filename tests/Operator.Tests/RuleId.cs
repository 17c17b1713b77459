namespace Operator.Tests;

/// <summary>Rule names as users see them in logs and in status.blocked.</summary>
static class RuleId
{
    public const string Certificates = nameof(Certificates);
    public const string Bootstrap = nameof(Bootstrap);
    public const string LeftoverCertificates = nameof(LeftoverCertificates);
    public const string Release = nameof(Release);
    public const string Repair = nameof(Repair);
    public const string Restore = nameof(Restore);
    public const string RollingUpdate = nameof(RollingUpdate);
    public const string Scale = nameof(Scale);
    public const string Secrets = nameof(Secrets);
    public const string Services = nameof(Services);
    public const string Steady = nameof(Steady);
    public const string Token = nameof(Token);
    public const string Validate = nameof(Validate);
}
