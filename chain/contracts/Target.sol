// SPDX-License-Identifier: MIT OR Apache-2.0
pragma solidity ^0.8.28;

/// @title What the decisions of the tests call
contract Target {
    event Hit(uint256 number);

    /// The number that `hit` refuses.
    uint256 private constant UNLUCKY = 13;
    bool public isLucky;

    function hit(uint256 number) external {
        if (number == UNLUCKY && !isLucky) revert("unlucky");
        emit Hit(number);
    }

    function allow() external {
        isLucky = true;
    }

    /// Calls its caller back with the bytes that `remember` got.
    bytes private again;

    function remember(bytes calldata call) external {
        again = call;
    }

    function callBack() external {
        (bool ok, bytes memory why) = msg.sender.call(again);
        if (!ok) {
            assembly ("memory-safe") {
                revert(add(why, 32), mload(why))
            }
        }
    }
}
