using System.CommandLine;
using Google.Protobuf.Reflection;
using Store.Api.Tenants;
using Store.Cli.Tenants;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Walks the tenant limits, so that a new one cannot be missing from a hand-written list.</summary>
public sealed class LimitCompletenessTests
{
    static IList<FieldDescriptor> Limits => TenantLimits.Descriptor.Fields.InDeclarationOrder();

    [Fact]
    public void Every_limit_has_its_range_checked() =>
        Assert.All(Limits, limit => Assert.NotNull(TenantValidation.Check(With(limit, -2))));

    [Fact]
    public void Every_limit_is_shown() =>
        Assert.All(Limits, limit =>
            Assert.Single(TenantFormat.LimitRows(With(limit, -1), With(limit, -1)), row => row[1] == "unlimited")
        );

    [Fact]
    public void Every_limit_has_a_flag()
    {
        var command = new RootCommand();
        foreach (var option in LimitOptions.All)
            command.Add(option);

        var read = LimitOptions.Read(command.Parse([.. LimitOptions.All.Select(option => $"{option.Name}=7")]));

        Assert.All(Limits, limit => Assert.Equal(7L, limit.Accessor.GetValue(read)));
    }

    static TenantLimits With(FieldDescriptor limit, long value)
    {
        var limits = new TenantLimits();
        limit.Accessor.SetValue(limits, value);
        return limits;
    }
}
