// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.28;

/// @title Digests of the logs of Synod spaces
/// @notice Any account may anchor any space. A reader chooses the accounts that it believes.
contract Anchors {
    /// This account has anchored the space at this index or a later one.
    error Old(uint64 have);

    event Anchored(address indexed by, bytes32 indexed space, uint64 index, bytes32 chain, bytes32 outcomes);

    /// The newest index that an account has anchored for a space.
    mapping(address by => mapping(bytes32 space => uint64 index)) public last;

    function anchor(bytes32 space, uint64 index, bytes32 chain, bytes32 outcomes) external {
        uint64 have = last[msg.sender][space];
        if (index <= have) revert Old(have);
        last[msg.sender][space] = index;
        emit Anchored(msg.sender, space, index, chain, outcomes);
    }
}
