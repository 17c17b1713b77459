namespace Store.Protocol;

/// <summary>The request header with which root addresses keys by the names that a tenant uses.</summary>
public static class TenantHeader
{
    /// <summary>The name of the header. Its value is the percent-encoded name of the tenant.</summary>
    public const string Name = "store-tenant";
}
