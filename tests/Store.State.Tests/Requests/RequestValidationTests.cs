using Store.Protocol.Etcdserverpb;
using Store.State.Auth;
using Store.State.Requests;
using Xunit;

namespace Store.State.Tests;

public sealed class RequestValidationTests
{
    static RequestOp Put(string key) => new() { RequestPut = new() { Key = Machine.Text(key) } };

    static RequestOp Delete(string key, string end = "") =>
        new()
        {
            RequestDeleteRange = new() { Key = Machine.Text(key), RangeEnd = Machine.Text(end) },
        };

    static RequestOp Range(string key, bool serializable = false) =>
        new()
        {
            RequestRange = new() { Key = Machine.Text(key), Serializable = serializable },
        };

    static RequestOp Nested(RequestOp[] success, RequestOp[]? failure = null) =>
        new() { RequestTxn = Txn(success, failure) };

    static TxnRequest Txn(RequestOp[] success, RequestOp[]? failure = null) =>
        new() { Success = { success }, Failure = { failure ?? [] } };

    static StoreError Check(params RequestOp[] success) => RequestValidation.CheckTxn(Txn(success), 128);

    [Fact]
    public void Every_operation_and_comparison_requires_a_key()
    {
        Assert.Equal(StoreError.KeyNotProvided, RequestValidation.CheckRange(new()));
        Assert.Equal(StoreError.KeyNotProvided, RequestValidation.CheckPut(new()));
        Assert.Equal(StoreError.KeyNotProvided, RequestValidation.CheckDeleteRange(new()));
        Assert.Equal(StoreError.KeyNotProvided, RequestValidation.CheckTxn(new() { Compare = { new Compare() } }, 128));
        Assert.Equal(StoreError.KeyNotProvided, Check(Put("")));
        Assert.Equal(StoreError.KeyNotProvided, Check(Nested([Delete("")])));
    }

    [Fact]
    public void An_empty_operation_fails_with_KeyNotFound_as_in_etcd() =>
        Assert.Equal(StoreError.KeyNotFound, Check(new RequestOp()));

    [Fact]
    public void A_put_must_not_specify_a_value_or_lease_that_it_ignores()
    {
        var key = Machine.Text("a");
        Assert.Equal(
            StoreError.ValueProvided,
            RequestValidation.CheckPut(
                new()
                {
                    Key = key,
                    IgnoreValue = true,
                    Value = key,
                }
            )
        );
        Assert.Equal(
            StoreError.LeaseProvided,
            RequestValidation.CheckPut(
                new()
                {
                    Key = key,
                    IgnoreLease = true,
                    Lease = 1,
                }
            )
        );
        Assert.Equal(
            StoreError.None,
            RequestValidation.CheckPut(
                new()
                {
                    Key = key,
                    IgnoreLease = true,
                    IgnoreValue = true,
                }
            )
        );
    }

    [Theory]
    [InlineData(0, 0, StoreError.None)]
    [InlineData(2, 4, StoreError.None)]
    [InlineData(3, 0, StoreError.InvalidSortOption)]
    [InlineData(0, 5, StoreError.InvalidSortOption)]
    [InlineData(-1, 0, StoreError.InvalidSortOption)]
    public void Unknown_sort_options_are_rejected(int order, int target, StoreError error) =>
        Assert.Equal(
            error,
            RequestValidation.CheckRange(
                new()
                {
                    Key = Machine.Text("a"),
                    SortOrder = (RangeRequest.Types.SortOrder)order,
                    SortTarget = (RangeRequest.Types.SortTarget)target,
                }
            )
        );

    [Fact]
    public void The_operation_limit_applies_to_each_list_of_a_transaction_separately()
    {
        RequestOp[] many(int count) => [.. Enumerable.Range(0, count).Select(i => Range($"{i}"))];
        Assert.Equal(StoreError.None, RequestValidation.CheckTxn(Txn(many(3), many(3)), 3));
        Assert.Equal(StoreError.TooManyOperations, RequestValidation.CheckTxn(Txn(many(4)), 3));
        Assert.Equal(StoreError.TooManyOperations, RequestValidation.CheckTxn(Txn([], many(4)), 3));
    }

    [Fact]
    public void A_nested_transaction_is_limited_to_the_operations_that_its_parent_leaves_unused()
    {
        var three = Nested([Range("a"), Range("b"), Range("c")]);
        Assert.Equal(StoreError.None, RequestValidation.CheckTxn(Txn([three]), 4));
        Assert.Equal(StoreError.TooManyOperations, RequestValidation.CheckTxn(Txn([three, Range("d")]), 4));
    }

    [Fact]
    public void A_transaction_cannot_put_the_same_key_twice()
    {
        Assert.Equal(StoreError.DuplicateKey, Check(Put("a"), Put("a")));
        Assert.Equal(StoreError.DuplicateKey, Check(Put("a"), Nested([Put("a")])));
        Assert.Equal(StoreError.DuplicateKey, Check(Nested([Put("a")]), Nested([], [Put("a")])));
        Assert.Equal(StoreError.None, Check(Put("a"), Put("b")));
        Assert.Equal(StoreError.None, RequestValidation.CheckTxn(Txn([Put("a")], [Put("a")]), 128));
        Assert.Equal(StoreError.None, Check(Nested([Put("a")], [Put("a")])));
    }

    [Fact]
    public void A_transaction_cannot_put_a_key_inside_a_range_that_it_deletes()
    {
        Assert.Equal(StoreError.DuplicateKey, Check(Put("a"), Delete("a")));
        Assert.Equal(StoreError.DuplicateKey, Check(Delete("a", "c"), Put("b")));
        Assert.Equal(StoreError.DuplicateKey, Check(Nested([Delete("a", "c")]), Put("b")));
        Assert.Equal(StoreError.DuplicateKey, Check(Delete("a", "c"), Nested([Put("b")])));
        Assert.Equal(StoreError.None, Check(Delete("a", "c"), Put("c")));
        Assert.Equal(StoreError.None, Check(Nested([Delete("a", "c")], [Put("b")])));
        Assert.Equal(StoreError.None, Check(Delete("a", "c"), Delete("b", "d")));
    }

    [Fact]
    public void A_transaction_can_delete_an_open_ended_range_and_put_keys_inside_it()
    {
        Assert.Equal(StoreError.None, Check(Delete("a", "\0"), Put("z")));
        Assert.Equal(StoreError.None, Check(Put("z"), Delete("\0", "\0")));
        Assert.Equal(StoreError.None, Check(Nested([Delete("a", "\0")]), Put("b")));
        Assert.Equal(StoreError.None, Check(Delete("a", "\0"), Nested([Put("b")])));
        Assert.Equal(StoreError.DuplicateKey, Check(Delete("a", "\0"), Put("b"), Put("b")));
    }

    [Fact]
    public void A_transaction_is_read_only_if_both_branches_only_read()
    {
        Assert.True(RequestValidation.IsReadOnly(Txn([Range("a")], [Range("b")])));
        Assert.False(RequestValidation.IsReadOnly(Txn([Range("a")], [Put("b")])));
        Assert.True(RequestValidation.IsReadOnly(Txn([Nested([Range("a")])])));
        Assert.False(RequestValidation.IsReadOnly(Txn([Nested([Range("a"), Delete("b")])])));
        Assert.True(RequestValidation.IsSerializable(Txn([Range("a", serializable: true)])));
        Assert.False(RequestValidation.IsSerializable(Txn([Range("a", serializable: true)], [Range("a")])));
    }

    [Fact]
    public void Authorization_treats_a_transaction_as_a_read_exactly_if_it_is_served_as_one()
    {
        RequestOp[] simple = [Range("a"), Put("b"), Delete("c")];
        RequestOp[] operations = [.. simple, .. simple.Select(operation => Nested([operation])), Nested([])];
        foreach (var txn in operations.SelectMany(_ => operations, (success, failure) => Txn([success], [failure])))
            Assert.Equal(RequestValidation.IsReadOnly(txn), RequiredAccess.For(txn).IsReadOnly);
    }

    [Fact]
    public void The_more_expensive_branch_determines_the_quota_cost()
    {
        Assert.Equal(257, RequestValidation.QuotaCost(Txn([Put("a"), Range("b")])));
        Assert.Equal(3 * 257, RequestValidation.QuotaCost(Txn([Put("a")], [Put("a"), Nested([Put("b"), Put("c")])])));
        Assert.Equal(0, RequestValidation.QuotaCost(Txn([Delete("a")])));
    }
}
