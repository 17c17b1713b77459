namespace Operator.Api;

/// <summary>A custom resource whose status subresource the operator writes.</summary>
public interface IHasStatus
{
    object? Status { get; }
}
